import { peerIdOf, secretKey } from '@mosaik/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { keyText } from '../../src/logic/keys/key-text.ts'
import type { LocksState } from '../../src/kinds/locks/state.ts'
import { locksMachine } from '../../src/kinds/locks/machine.ts'
import { hexOf, id, TestCopy } from './kit.ts'

const PEER = peerIdOf(secretKey('holder'))
const LEASES = ['a', 'b', 'c'].map((digit) => digit.repeat(16))
const [A, B] = LEASES as [string, string]

function opened(): TestCopy<LocksState> {
  const replica = new TestCopy(locksMachine({ id }))
  for (const lease of LEASES) replica.write('~open', lease, PEER, 6_000)
  replica.write('~gate', 1, 'lineage', true, 0)
  return replica
}

describe('housekeeping commands', () => {
  it('void an expiry when a renewal came between', () => {
    const replica = opened()
    replica.write('~renew', A)
    expect([replica.write('~expire', A, 0, 0), replica.write('~expire', A, 1, 0), replica.write('~renew', A)]).toEqual([false, true, false])
    expect(replica.write('acquire', A, 1, 'x', 'shared', true, 0)).toBe('no-lease')
  })

  it('void a tick of another term or with another predecessor, and a gate of another term', () => {
    const replica = opened()
    const tick = (term: number, previous: number): unknown => replica.write('~tick', term, previous, 7, 100, 0, 0)
    expect([tick(2, 0), tick(1, 0), tick(1, 0), replica.machine.time!.now]).toEqual([false, true, false, 100])
    expect([replica.write('~gate', 2, 'lineage', false, 0), replica.state.gate.isOpen]).toEqual([false, true])
  })

  it('start a timer only with a tick that has seen it', () => {
    const replica = opened()
    const { timers } = replica.machine.time!
    timers.set(keyText('t'), 50)
    replica.write('~tick', 1, 0, 1, 100, 0, 0)
    replica.write('~tick', 1, 1, 2, 100, 1, 0)
    replica.write('~tick', 1, 2, 3, 50, 1, 0)
    expect(timers.size).toBe(1)
    replica.write('~tick', 1, 3, 4, 1, 1, 0)
    expect(timers.size).toBe(0)
  })
})

describe('the machine of Locks', () => {
  it('refuses request 65 537 and lease 65 537', { tags: ['slow'] }, () => {
    const replica = opened()
    const { machine } = replica
    const context = { index: 9, offset: 0, term: 1 } as never
    machine.observe(undefined)
    for (let i = 0; i < 65_536; i++) {
      machine.apply({ method: 'acquire', args: [A, i, 'x', 'exclusive', true, 0] }, context)
      machine.apply({ method: '~open', args: [i.toString(16).padStart(16, '0'), PEER, 6_000] }, context)
    }
    expect([replica.write('acquire', B, 1, 'y', 'shared', true, 0), machine.time!.leases.size]).toEqual(['full', 65_536])
    replica.write('release', A, 0, 0)
    expect(replica.write('acquire', B, 1, 'y', 'shared', true, 0)).toBe('accepted')
  })

  it('gives a waiter a token from the wall time at which the lease before it ends', () => {
    const replica = opened()
    for (const lease of [A, B]) replica.write('acquire', lease, 1, 'x', 'exclusive', true, 1)
    replica.write('~expire', A, 0, 5_000)
    expect(replica.state.snapshot().get('x')).toMatchObject([{ token: 5_000 * 1_024 }])
  })

  const [lease, number] = [fc.constantFrom(...LEASES), fc.nat(5)]
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.tuple(fc.constant('acquire'), lease, number, fc.constantFrom('x', 'y'), fc.constantFrom('exclusive', 'shared'), fc.boolean()) },
    { weight: 4, arbitrary: fc.tuple(fc.constant('release'), lease, number) },
    fc.tuple(fc.constant('~revoke'), lease),
    fc.tuple(fc.constant('~gate'), fc.constant(1), fc.constant('lineage'), fc.boolean()),
  ) // prettier-ignore

  it('follows a list of requests, and a twin that is rebuilt from snapshots stays the same', { tags: ['slow'] }, async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const [replica, twin] = [opened(), opened()]
        let list: { lease: string; number: number; name: string; mode: string; holds: boolean }[] = []
        let isOpen = true
        const mayHold = (name: string, mode: string, before: typeof list): boolean =>
          isOpen && before.every((other) => other.name !== name || (other.holds && other.mode === 'shared' && mode === 'shared'))
        for (const command of steps) {
          for (const each of [replica, twin]) {
            each.write(command[0], ...command.slice(1), 0)
            if (command[0] === '~revoke') each.write('~open', command[1], PEER, 6_000)
          }
          const isNamed = (other: (typeof list)[0]): boolean => other.lease === command[1] && other.number === command[2]
          if (command[0] === '~gate') isOpen = command[3]
          else if (command[0] === '~revoke') list = list.filter((other) => other.lease !== command[1])
          else if (command[0] === 'release') list = list.filter((other) => !isNamed(other))
          else if (!list.some(isNamed) && (command[5] || mayHold(command[3], command[4], list)))
            list.push({ lease: command[1], number: command[2], name: command[3], mode: command[4], holds: false })
          list.forEach((request, i) => (request.holds ||= mayHold(request.name, request.mode, list.slice(0, i))))
          const requests = [...replica.state.table.requests.values()]
          expect(requests.map(({ grant, ...rest }) => ({ ...rest, holds: grant !== undefined }))).toMatchObject(list)
          expect([replica.state.table.held, replica.machine.size]).toEqual([
            list.filter(({ holds }) => holds).length,
            replica.state.snapshot().size,
          ])
          expect(hexOf(twin.items())).toEqual(hexOf(replica.items()))
          twin.install(twin.items())
        }
        const items = replica.items()
        items.forEach(([key], i) => {
          expect(hexOf(replica.items(key))).toEqual(hexOf(items.slice(i)))
          const { length, next } = replica.machine.source().packItems!(key, new Uint8Array(1_000), 3)
          expect([length, next]).toEqual([
            items
              .slice(i, i + 3)
              .flat()
              .reduce((sum, bytes) => sum + 4 + bytes.length, 0),
            items[i + 3]?.[0],
          ])
        })
      }),
      { numRuns: 40 },
    )
  })
})
