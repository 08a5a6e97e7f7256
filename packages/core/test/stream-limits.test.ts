import { expect, it, vi } from 'vitest'
import { StreamLimits } from '../src/net/stream-limits.ts'

it('one protocol of many peers leaves a node room for other protocols', () => {
  const limits = new StreamLimits({ warn: vi.fn<() => void>() })
  const admitted = (protocol, peers) => {
    let count = 0
    for (let peer = 0; peer < peers; peer++) {
      const connection = {}
      for (; limits.refusal(connection, 'peer', protocol, 'inbound') === undefined; count++) limits.count(connection, protocol, 'inbound')
    }
    return count
  }
  expect([admitted('/many', 20), admitted('/other', 20)]).toEqual([16_384, 4_096])
  expect(limits.refusal({}, 'peer', '/third', 'inbound')).toMatchObject({ reason: 'limit' })
  expect(limits.refusal({}, 'peer', '/many', 'outbound')).toBeUndefined()
})

it('warns of a limit again only after the streams have fallen well below it', () => {
  const warn = vi.fn<() => void>()
  const limits = new StreamLimits({ warn })
  const connection = {}
  const releases = []
  const warningsAfterClosing = (count) => {
    for (const release of releases.splice(0, count)) release()
    while (limits.refusal(connection, 'peer', '/many', 'outbound') === undefined)
      releases.push(limits.count(connection, '/many', 'outbound'))
    return warn.mock.calls.length
  }
  expect([0, 10, 500].map(warningsAfterClosing)).toEqual([1, 1, 2])
})
