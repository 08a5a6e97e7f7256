import { generateSecretKey } from '@mosaik/core'
import type { Endpoint, Logger } from '@mosaik/core'
import { expect, it, onTestFinished } from 'vitest'
import { createEndpoint } from '../../src/index.ts'
import { DuplicateKeyDetector } from '../../src/connection/logic/duplicate-key.ts'
import { eventually } from '../support/raw-host.ts'

it('two nodes with one secret key are both told by a third, and then one of them stays connected', async () => {
  const warnings: string[][] = [[], []]
  const start = async (secretKey = generateSecretKey(), heard: string[] = []): Promise<Endpoint> => {
    const silent = (): void => undefined
    const logger: Logger = { debug: silent, info: silent, warn: (text: unknown) => void heard.push(String(text)), error: silent }
    const endpoint = await createEndpoint('twins', { listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], secretKey, logger })
    onTestFinished(() => endpoint.close())
    return endpoint
  }
  const third = await start()
  const secretKey = generateSecretKey()
  const twins = [await start(secretKey, warnings[0]), await start(secretKey, warnings[1])]
  const isTold = (): boolean =>
    warnings.every((heard) => heard.some((text) => text.startsWith('another node uses the same secret key as this one')))
  let connections = 0
  void (async () => {
    for await (const peers of third.connections) connections += peers.size
  })()
  const dialling = new AbortController()
  const keepDialling = async (twin: Endpoint): Promise<void> => {
    while (!dialling.signal.aborted) {
      await twin.connect(third.addresses[0]!).catch(() => undefined)
      await twin.connections
        .until((peers) => peers.size === 0 || dialling.signal.aborted, { signal: dialling.signal })
        .catch(() => undefined)
    }
  }
  const work = twins.map(keepDialling)
  await eventually('both are told', isTold)
  await eventually('one is refused', () => connections > 0 && twins.some(({ connections: { value } }) => value.size === 0))
  const before = connections
  await new Promise((resolve) => setTimeout(resolve, 300)) // Nothing must happen meanwhile.
  expect(connections).toBe(before)
  dialling.abort()
  await Promise.all(work)
})

it('neither repeated restarts nor a late hello count as a duplicate key', () => {
  const runs = new DuplicateKeyDetector()
  const peer = 'peer' as Endpoint['id']
  for (const run of 'abcdefgh') expect(runs.admits(peer, run, true)).toBe(true)
  expect(runs.hasDuplicate(peer)).toBe(false)
  const single = new DuplicateKeyDetector()
  for (const run of ['a', 'b', 'a']) single.admits(peer, run, true)
  expect(single.hasDuplicate(peer)).toBe(false)
  for (const run of ['b', 'a']) expect(single.admits(peer, run, true)).toBe(true)
  expect(single.hasDuplicate(peer)).toBe(true)
  expect(single.admits(peer, 'b', true)).toBe(false)
  expect(single.admits(peer, 'b', false)).toBe(true)
})
