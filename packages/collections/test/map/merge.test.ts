import { canonical } from '@mosaik/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { NEVER } from '../../src/kinds/map/machine/entries.ts'
import { mapMachine } from '../../src/kinds/machines.ts'
import { hexOf, id } from '../machines/kit.ts'
import { Stamped } from '../machines/stamped.ts'

type Side = Stamped<ReadonlyMap<string, number>>

const empty = (): Side => new Stamped(() => mapMachine<string, number>({ id }))
const add = (side: Side, stamp: string, by: number): string[] => side.write(stamp, 'increment', 'n', by, NEVER)

/** Returns the value after `theirs` was merged into `ours`, and the values that were displaced. */
function merged(ours: Side, theirs: Side): [number | undefined, unknown[]] {
  ours.merge(ours.abridge(theirs.contribution()))
  return [ours.machine.state.get('n'), ours.report?.displaced.map(({ value }) => value) ?? []]
}

/** Returns two lineages that share a counter with the value 11. */
function forked(): [Side, Side] {
  const ours = empty()
  ours.write('base:1', 'insert', 'n', 10)
  add(ours, 'a:1', 1)
  return [ours, ours.fork()]
}

describe('the merge of a counter', () => {
  it('counts every increment once, whatever the order of merges and snapshots', { tags: ['slow'] }, async () => {
    const steps = fc.array(fc.tuple(fc.constantFrom('add', 'add', 'expire', 'merge', 'snapshot'), fc.nat(2), fc.nat(2)), {
      minLength: 25,
      maxLength: 40,
    })
    await fc.assert(
      fc.property(fc.boolean(), steps, (hasBase, list) => {
        const first = empty()
        if (hasBase) first.write('base:1', 'insert', 'n', 0)
        const sides = [first, first.fork(), first.fork()]
        const seen = [0n, 0n, 0n] // each increment adds its own power of 2
        for (const [i, [step, at, other]] of list.entries()) {
          const side = sides[at]!
          if (step === 'add') {
            add(side, `${at}.${other}:${i}`, 2 ** i)
            seen[at]! |= 1n << BigInt(i)
          } else if (step === 'merge') {
            expect(merged(side, sides[other]!)[1]).toEqual([])
            expect(side.merge(sides[other]!.contribution()).isChanged).toBe(false)
            seen[at]! |= seen[other]!
          } else if (step === 'expire') side.write(`${at}.${other}:${i}`, 'expire', 'n', 1_000)
          else expect((sides[at] = side.fork()).bytes()).toBe(side.bytes())
          expect(sides[at]!.machine.state.get('n') ?? 0).toBe(Number(seen[at]))
        }
      }),
      { numRuns: 30 },
    )
  })

  it('counts a call that ran on both sides once', () => {
    const [ours, theirs] = forked()
    add(ours, 'b:1', 5)
    add(theirs, 'c:1', 5)
    for (const side of [ours, theirs]) add(side, 'a:2', 100)
    expect(merged(ours, theirs)).toEqual([121, []])
  })

  it.each<[string, readonly unknown[], boolean, ReturnType<typeof merged>]>([
    ['overwritten there', ['insert', 'n', 5], false, [5, [13]]],
    ['overwritten here', ['insert', 'n', 5], true, [5, [13]]],
    ['exchanged there', ['compareExchange', 'n', 11, 5], false, [13, [5]]],
    ['removed there', ['remove', 'n'], false, [13, []]],
    ['removed here', ['remove', 'n'], true, [13, []]],
  ])('that was raised on one side and %s', (_, [method, ...args], isHere, expected) => {
    const [ours, theirs] = forked()
    ;(isHere ? ours : theirs).write('b:1', method as string, ...args)
    add(isHere ? theirs : ours, 'c:1', 2)
    expect(merged(ours, theirs)).toEqual(expected)
  })

  it.each([['remove', 'n'], ['clear']])('does not bring it back after %s, which covers all of its stamps', (method, ...args) => {
    const [ours, theirs] = forked()
    expect(new Set(ours.write('b:1', method, ...args))).toEqual(new Set(['b:1', 'base:1', 'a:1']))
    expect(merged(theirs, ours)).toEqual([undefined, []])
    add(ours, 'b:2', 1)
    add(theirs, 'c:1', 1)
    expect(merged(ours, theirs)).toEqual([2, []])
  })

  it('displaces one side after the other has folded the sums of 256 sessions', () => {
    const [ours] = forked()
    for (let i = 0; i < 254; i++) add(ours, `s${i}:1`, 1)
    const [theirs, full] = [ours.fork(), ours.fork()]
    add(theirs, 'a:2', 1_000)
    for (const side of [ours, full]) add(side, 'b:1', 1)
    add(ours, 'c:1', 1)
    expect(merged(full, theirs)).toEqual([1_266, []])
    expect(merged(ours, theirs)).toEqual([267, [1_265]])
  })

  it('displaces one side if the total would not be finite', () => {
    const [ours, theirs] = forked()
    add(ours, 'b:1', 1e308)
    add(theirs, 'c:1', 1.5e308)
    expect(merged(ours, theirs)).toEqual([1e308, [1.5e308]])
  })
})

describe('the machine of a Map', () => {
  it('needs the upgrade for every command that release 0.4.0 lacks, and for no other', () => {
    const needs = (method: string): unknown => empty().machine.levelOf({ method, args: [] }) > 0
    expect(['insert', 'extend', 'remove', 'removeMany', 'compareExchange', 'clear'].filter(needs)).toEqual([])
    const added = [
      'insertWith',
      'extendWith',
      'compareExchangeWith',
      'removeInterval',
      'expire',
      'increment',
      'transaction',
      'reinsert',
      '~tick',
      '~open',
    ]
    expect(added.filter(needs)).toEqual(added)
  })

  it('has the same snapshot with and without stamps', () => {
    const [stamped, plain] = [empty(), empty()]
    add(stamped, 'a:1', 1)
    plain.replica.write('insert', 'n', 1)
    expect(hexOf(stamped.replica.items())).toEqual(hexOf(plain.replica.items()))
  })

  it("inserts a lost entry again only where the key is free or still belongs to one of the sender's ended leases", () => {
    const { replica } = empty()
    const [lost, foreign, fresh] = ['a', 'b', 'c'].map((digit) => digit.repeat(16))
    for (const lease of [lost, foreign, fresh]) replica.write('~open', lease, 'peer', 1_000)
    replica.write('insertWith', 'own', 1, [0, lost])
    replica.write('insertWith', 'foreign', 1, [0, foreign])
    replica.write('insert', 'plain', 1)
    replica.write('reinsert', ['own', 'foreign', 'plain', 'free'].map((text) => ({ text, value: 2, ending: [0, fresh] })), [lost]) // prettier-ignore
    replica.write('~revoke', lost, 0)
    expect(Object.fromEntries(replica.state)).toEqual({ foreign: 1, free: 2, own: 1, plain: 1 })
    replica.write('~revoke', fresh, 0)
    expect([...replica.state.keys()]).toEqual(['foreign', 'plain'])
  })

  it('refuses a malformed command as a whole', () => {
    const { replica } = empty()
    const good = ['a', 1, null]
    const commands = [
      ['insertWith', 'a', 1, [-1, null]],
      ['insertWith', 'a', 1, [0, 'short']],
      ['increment', 'a', NaN, [0, null]],
      ['removeInterval', ['a', 'b']],
      ['transaction', [['a', 1, false]], [good], 'node', 1],
      ['transaction', [], [good, [NaN]], 'node', 1],
      ['reinsert', [good, ['b', 1, []]], ['0123456789abcdef']],
    ]
    for (const command of commands) expect(replica.deliver(canonical(command))).toHaveProperty('refused')
    expect(replica.items()).toEqual([])
  })
})
