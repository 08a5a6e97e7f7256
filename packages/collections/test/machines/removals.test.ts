import { finished, Unfinished } from '@mosaik/core/internal'
import type { ApplyContext } from '@mosaik/raft'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { DatabaseMachine } from '../../src/database/machine/machine.ts'
import { addressText } from '../../src/database/machine/slots.ts'
import { BulkRemoval } from '../../src/kinds/map/logic/history.ts'
import { intervalOf } from '../../src/kinds/map/logic/key-range.ts'
import { keyText } from '../../src/logic/keys/key-text.ts'
import { createSubject } from '../pinned/seam.ts'
import { hexOf } from './kit.ts'
import { SetCoverage } from './stamped.ts'

const [LEASE, OTHER_LEASE] = ['0123456789abcdef', 'fedcba9876543210']
/** Most entries that one step may handle: a full step, and the rest of a leaf. */
const MAX_STEP = 2_048

/** Applies commands as a member does. `index` is also the number in the stamp of the last command. */
class Member {
  readonly machine
  readonly coverage = new SetCoverage()
  readonly to
  index = 0

  constructor(kind: string, isInDatabase = false) {
    this.machine = isInDatabase ? new DatabaseMachine() : createSubject(kind)
    this.to = isInDatabase ? this.machine.state.slots.at(addressText({ name: 'a', kind })) : undefined
  }

  get collection() {
    return this.to?.machine ?? this.machine
  }

  begin(method: string, args: unknown[], to = /^(~|drop)/.test(method) ? undefined : this.to) {
    const { encode, decode } = this.machine.codecs.command
    const context = { index: ++this.index, offset: 0, term: 1 } as ApplyContext
    return this.machine.merging.applyInSteps(decode(encode({ method, args, to })), context, 's', this.index, this.coverage)
  }

  write(method: string, ...args: unknown[]): unknown {
    const reply = finished(this.begin(method, args))
    if (reply?.refused !== undefined) throw new Error(reply.refused)
    return reply
  }

  /** The snapshot, its stamps, and the records of a merge. */
  bytes(): string {
    const { merging } = this.machine
    const records = Array.from(merging.records(), (record) => [record])
    return hexOf([...this.machine.source().items(), ...merging.stamps().items(), ...records]).join()
  }
}

/** Runs a command a step at a time. Checks that each step is small, and that only the last one changes the entries. */
function writeInSteps(member: Member, method: string, ...args: unknown[]): { reply: unknown; covered: string[] } {
  const { calls } = member.coverage
  const { size } = member.collection
  calls.length = 0
  const begun = member.begin(method, args)
  expect(begun).toBeInstanceOf(Unfinished)
  for (let step = { done: false, value: undefined }, before = 0; ; step = begun.steps.next()) {
    expect(calls.length - before).toBeLessThanOrEqual(MAX_STEP)
    if (step.done) return { reply: step.value, covered: calls.splice(0) }
    expect(member.collection.size).toBe(size)
    before = calls.length
  }
}

const stamps = (from: number, to: number): string[] => Array.from({ length: to - from + 1 }, (_, i) => `s:${from + i}`)

describe('a large removal', () => {
  const COUNT = 2_500
  const filled = (kind: string, isInDatabase: boolean): Member => {
    const [member, [method, argsOf]] = [new Member(kind, isInDatabase), FILLS[kind]]
    for (let n = 1; n <= COUNT; n++) member.write(method, ...argsOf(n))
    return member
  }
  const FILLS = {
    map: ['insert', (n) => [n, n]],
    set: ['insert', (n) => [n]],
    vec: ['pushBack', (n) => [n]],
    'priority-queue': ['insert', (n) => [n, -n, n]],
    topic: ['append', (n) => [n, `id${n}`, null, null, 0]],
  }

  it.each([
    ['map', 'clear', [], COUNT, stamps(1, COUNT), 0],
    ['map', 'removeInterval', [intervalOf({ from: 11 })], COUNT - 10, stamps(11, COUNT), 10],
    ['vec', 'clear', [], COUNT, stamps(1, COUNT), 0],
    ['vec', 'truncate', [10], COUNT - 10, stamps(11, COUNT), 10],
    ['set', 'clear', [], COUNT, stamps(1, COUNT), 0],
    ['priority-queue', 'clear', [], COUNT, stamps(1, COUNT).toReversed(), 0],
    ['priority-queue', 'removeRange', [{ from: 11, to: COUNT }], COUNT - 11, stamps(11, COUNT - 1), 11],
    ['topic', 'append', [0, null, null, [10, null, null], 0], COUNT, stamps(1, COUNT - 9), 10],
    ['topic', 'restoreWith', [[], true], undefined, stamps(1, COUNT), 0],
  ])('takes small steps in %s.%s, of which readers see only the last', { tags: ['slow'] }, (kind, method, args, reply, dropped, size) => {
    const member = filled(kind, method !== 'clear')
    expect(writeInSteps(member, method, ...args)).toEqual({ reply, covered: [`s:${COUNT + 1}`, ...dropped] })
    expect(member.collection.size).toBe(size)
  })

  it('takes small steps in a drop', () => {
    const member = filled('map', true)
    const own = `s:${COUNT + 1}`
    expect(writeInSteps(member, 'drop', member.to.identity)).toEqual({ reply: true, covered: [own, ...stamps(1, COUNT), own] })
    expect([member.collection.size, member.machine.size]).toEqual([0, 0])
  })
})

it('empties a work queue for a restore in steps', () => {
  const member = new Member('work-queue')
  const spec = { data: 0, priority: 0, attempts: 1 }
  for (let n = 0; n < 2_500; n++) member.write('add', `${n}`, spec, 0, 10_000, null)
  const begun = member.begin('restore', [[], true])
  expect(member.collection.size).toBeGreaterThan(2_500 - MAX_STEP)
  finished(begun)
  expect(member.collection.size).toBe(0)
})

it.each([1_100, 8_000])(
  'leaves a PriorityQueue as `removeMany` does, when a range removes %d of 9 000 entries',
  { tags: ['slow'] },
  (count) => {
    const entries = Array.from({ length: 9_000 }, (_, n) => [n, (n * 7_919) % 9_001, `value ${n}`])
    const [member, twin] = [new Member('priority-queue'), new Member('priority-queue')]
    for (const each of [member, twin]) each.write('extend', entries)
    const keys = entries.slice(500, 500 + count).map(([, key]) => key)
    expect(writeInSteps(member, 'removeRange', { from: 500, to: 500 + count }).reply).toBe(twin.write('removeMany', keys))
    expect(member.machine.bytes).toBe(twin.machine.bytes)
    for (const each of [member, twin]) each.write('extend', entries.slice(400, 600))
    expect(member.write('popMax')).toEqual(twin.write('popMax'))
    expect(member.bytes() === twin.bytes()).toBe(true)
  },
)

describe('a Map that removes a range or a lease in steps', () => {
  const scenarios = fc.record({
    seed: fc.integer({ min: 1, max: 2 ** 30 }),
    /** Number of entries that stay. From 8 000 on, the indexes delete keys instead of being filtered. */
    kept: fc.constantFrom(0, 40, 1_500, sized(700, 10_000)),
    removed: fc.integer({ min: 1_100, max: 1_300 }),
    isLease: fc.boolean(),
    isInDatabase: fc.boolean(),
    hasLimit: fc.boolean(),
  })

  function tick(member: Member, elapsed: number): void {
    const seen = member.to === undefined ? [2 ** 30, 0] : [[[member.to.serial, 2 ** 30, 0]], 0]
    member.write('~tick', 1, member.machine.time.tickId, member.index, elapsed, ...seen)
  }

  /** Writes the keys in a scattered order, as plain entries, counters, and entries with a `ttl` or a lease. */
  function fill(member: Member, keys: number[], leaseOf: (key: number) => string | null, seed: number): void {
    const scatter = (key: number): number => Math.imul(key + seed, 0x9e3779b1) >>> 0
    const scattered = keys.toSorted((a, b) => scatter(a) - scatter(b))
    for (let at = 0; at < keys.length; at += 100) {
      const ttl = at % 300 === 0 ? 0 : 1_000 + (scatter(at) % 1_000)
      for (const [lease, group] of Map.groupBy(scattered.slice(at, at + 100), leaseOf)) {
        member.write(
          'extendWith',
          group.map((key) => [key, { text: `value ${key}`.padEnd(60) }]),
          [ttl, lease],
        )
        member.write('remove', group[0])
        for (const by of [1, 2]) member.write('increment', group[0], by, [ttl, lease])
      }
      if (at === 500) tick(member, 10)
    }
  }

  function historyAfter({ collection: { state } }: Member, index: number): unknown[] {
    const changes = state.history.after(index).flatMap((item) => (item instanceof BulkRemoval ? [...item.changes()] : item))
    return changes.map(({ index: at, text, value, previous }) => JSON.stringify([at, state.copyOf(text, value, previous)]))
  }

  /** Returns those of `keys` that the member would remove again, if a merge revived them. */
  function rememberedRemovals({ collection: { state } }: Member, keys: number[]): string[] {
    const [review, isNew] = [state.renewals.review(), () => true]
    for (const key of keys) review.lone(keyText(key), { session: 'other', number: 1 }, isNew, isNew)
    return review.commit()
  }

  function check({ seed, kept, removed, isLease, isInDatabase, hasLimit }): void {
    const keys = Array.from({ length: kept + removed }, (_, key) => key)
    const from = seed % (kept + 1)
    const isGone = (key: number): boolean => (isLease ? (key * 104_729) % keys.length < removed : key >= from && key < from + removed)
    const leaseOf = (key: number): string | null => (isLease && isGone(key) ? LEASE : key % 3 === 0 ? OTHER_LEASE : null)
    const [member, twin] = [new Member('map', isInDatabase), new Member('map', isInDatabase)]
    for (const each of [member, twin]) {
      each.write('insert', 0, 0)
      for (const id of [LEASE, OTHER_LEASE]) each.write('~open', id, 'peer', 6_000, ...(isInDatabase ? [each.to.address] : []))
      if (hasLimit) each.write('limit', keys.length, null)
      fill(each, keys, leaseOf, seed)
    }
    const { index } = member
    const gone = keys.filter(isGone)
    const remembered = rememberedRemovals(member, gone)
    const { reply, covered } = isLease
      ? writeInSteps(member, '~revoke', LEASE, 0)
      : writeInSteps(member, 'removeInterval', intervalOf({ from, to: from + removed }))
    twin.coverage.calls.length = 0
    expect([reply, twin.write('removeMany', gone)]).toEqual([isLease || removed, removed])
    expect(covered).toEqual([...twin.coverage.calls, ...(isLease && isInDatabase ? [`s:${index + 1}`] : [])])
    expect(historyAfter(member, index)).toEqual(historyAfter(twin, index))
    if (isLease) {
      twin.index--
      twin.write('~revoke', LEASE, 0)
    }
    expect(rememberedRemovals(member, gone)).toEqual(isLease ? remembered : rememberedRemovals(twin, gone))
    expect([member.machine.bytes, member.bytes() === twin.bytes()]).toEqual([twin.machine.bytes, true])
    const { tree } = member.collection.state
    const slabs = new Set(tree.values().flatMap((value) => (typeof value === 'object' ? [value.bytes] : [])))
    expect([...slabs].reduce((sum, { length }) => sum + length, 0)).toBeLessThanOrEqual(2 * tree.bytes + Math.max(4_096, tree.bytes))
    // The snapshot lacks the orders of timers, leases and writes. Expiry and eviction show them.
    for (const each of [member, twin]) {
      fill(each, gone.slice(0, 200), () => null, seed)
      each.write('limit', Math.ceil(0.9 * each.collection.size), null)
      for (const elapsed of [10, 1_500]) tick(each, elapsed)
      each.write('~revoke', OTHER_LEASE, 0)
    }
    expect(member.bytes() === twin.bytes()).toBe(true)
  }

  it('has the state, the coverage and the history of a removal key by key', { tags: ['slow'] }, async () => {
    const base = { seed: 77, removed: 1_100, hasLimit: true }
    const examples = [
      [{ ...base, kept: 8_000, isLease: true, isInDatabase: true }],
      [{ ...base, kept: 900, isLease: false, isInDatabase: false }],
    ]
    await fc.assert(
      fc.property(scenarios, (scenario) => check(scenario)),
      { numRuns: sized(5, 100), examples },
    )
  })
})

it.each([false, true])(
  'ends a lease with many locks in steps, as it ends a small one (in a database: %s)',
  { tags: ['slow'] },
  (isInDatabase) => {
    const [member, twin] = [new Member('locks', isInDatabase), new Member('locks', isInDatabase)]
    const COUNT = 3_000
    for (const each of [member, twin]) {
      for (const id of [LEASE, OTHER_LEASE]) each.write('~open', id, 'peer', 6_000, ...(isInDatabase ? [each.to.address] : []))
      each.write('~gate', 1, 'lineage', true, 0)
      each.write('acquire', OTHER_LEASE, 0, 'lock 7', 'exclusive', true, 0)
      for (let n = 1; n <= COUNT; n++) each.write('acquire', LEASE, n, `lock ${n}`, 'exclusive', true, 0)
      for (const n of [2_000, 5]) each.write('acquire', OTHER_LEASE, n, `lock ${n}`, 'shared', true, 0)
    }
    const holders = (each: Member) => [...each.collection.state.snapshot()].map(([name, [{ mode, token }]]) => [name, mode, token])
    writeInSteps(member, '~revoke', LEASE, 0)
    for (let n = 1; n <= COUNT; n++) twin.write('release', LEASE, n, 0)
    expect(holders(member)).toEqual(holders(twin))
    expect(holders(member).map(([name]) => name)).toEqual(['lock 7', 'lock 2000', 'lock 5'])
  },
)
