import { type ByteStream, type Endpoint, generateSecretKey, silentLogger } from '@mosaik/core'
import { afterEach, expect, test } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { createEndpoint, type EndpointOptions } from '../../src/index.ts'
import { skipLongWaits } from '../support/long-waits.ts'

const HOUR = 60 * 60_000
const open: Endpoint[] = []
const time = skipLongWaits()

afterEach(async () => {
  await Promise.all(open.splice(0).map((each) => each.close()))
  time.restore()
})

async function endpoint(options: EndpointOptions): Promise<Endpoint> {
  const made = await createEndpoint('relay-week', { logger: silentLogger, ...options })
  open.push(made)
  return made
}

/** Waits until the accelerated wall clock has advanced by `ms`. */
async function pass(ms: number): Promise<void> {
  const end = time.passed + ms
  await expect.poll(() => time.passed, { timeout: 30_000 * TIME_FACTOR, interval: 5 }).toBeGreaterThan(end)
}

test(
  'a node that was restarted is reachable through its relay for a week, and so is every stream',
  async () => {
    const relay = await endpoint({ listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], relay: { serve: true } })
    const options: EndpointOptions = { listen: [], secretKey: generateSecretKey(), relay: { servers: [relay.addresses[0] as string] } }
    const start = async (): Promise<Endpoint> => {
      const node = await endpoint(options)
      await node.online.until((is) => is, { signal: AbortSignal.timeout(5_000 * TIME_FACTOR) })
      return node
    }
    const first = await start()
    await pass(HOUR / 2)
    await first.close()

    const node = await start()
    const ends: unknown[] = []
    const hold = (stream: ByteStream): void =>
      stream.attach({ onData() {}, onDrain() {}, onEnd: () => ends.push('end'), onClose: (error) => ends.push(error) })
    node.handle('/idle', hold)
    const address = node.addresses[0] as string
    const dialer = await endpoint({ listen: [] })
    hold(await dialer.open(address, '/idle'))
    const changes: unknown[] = []
    void (async () => {
      for await (const online of node.online) changes.push(online)
    })().catch(() => {})

    await pass(7 * 24 * HOUR)
    expect(ends).toEqual([])
    expect(changes).toEqual([true])
    const late = await endpoint({ listen: [] })
    expect(await late.connect(address)).toBe(node.id)
  },
  40_000 * TIME_FACTOR,
)
