import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { randomId } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import { createEndpoint } from '@mosaik/libp2p'
import { expect, test } from 'vitest'
import { latencyBound, TIME_FACTOR } from '../../../tools/test/time.ts'
import { createDiscovery } from '../src/index.ts'
import type { Discovery } from '../src/index.ts'

const SHOWN_MS = 10_000
const NODES = 8

test('a process that is killed or stopped is unreachable for everyone within 10 s', { timeout: 60_000 * TIME_FACTOR }, async (t) => {
  const network = randomId()
  const start = async (bootstrap: readonly string[]): Promise<Discovery> => {
    const endpoint = await createEndpoint(network, { listen: ['/ip4/127.0.0.1/udp/0/quic-v1'] })
    const discovery = await createDiscovery(endpoint, { bootstrap })
    t.onTestFinished(async () => {
      await discovery.close()
      await endpoint.close()
    })
    return discovery
  }
  const first = await start([])
  const { addresses } = first.endpoint
  const nodes = [first, ...(await Promise.all(Array.from({ length: NODES - 1 }, () => start(addresses))))]
  const startProcess = async (): Promise<{ readonly child: ChildProcess; readonly id: PeerId }> => {
    const child = fork(join(import.meta.dirname, 'support/node.ts'), [network, addresses[0] as string, String(NODES)], {
      execArgv: ['--conditions=@mosaik/source'],
    })
    t.onTestFinished(() => void child.kill('SIGKILL'))
    const [id] = (await once(child, 'message')) as [PeerId]
    return { child, id }
  }
  const [killed, stopped] = await Promise.all([startProcess(), startProcess()])
  const shown = async (peer: PeerId, isUnreachable: boolean): Promise<number> => {
    const began = performance.now()
    const signal = AbortSignal.timeout(2 * SHOWN_MS * TIME_FACTOR)
    const isShown = ({ catalog }: Discovery): Promise<unknown> =>
      catalog.until((now) => now.has(peer) && (now.get(peer)?.unreachableSince !== undefined) === isUnreachable, { signal })
    await Promise.all(nodes.map(isShown))
    return performance.now() - began
  }
  await Promise.all([shown(killed.id, false), shown(stopped.id, false)])

  killed.child.kill('SIGKILL')
  stopped.child.kill('SIGSTOP')
  const times = await Promise.all([shown(killed.id, true), shown(stopped.id, true)])
  latencyBound(Math.max(...times), SHOWN_MS)
  stopped.child.kill('SIGCONT')
  latencyBound(await shown(stopped.id, false), SHOWN_MS)
  expect(nodes.every(({ catalog }) => catalog.value.get(killed.id)?.unreachableSince !== undefined)).toBe(true)
})
