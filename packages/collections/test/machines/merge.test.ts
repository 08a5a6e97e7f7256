import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { test } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { cellMachine, mapMachine, onceMachine, priorityQueueMachine, setMachine, vecMachine } from '../../src/kinds/machines.ts'
import type { CellState, CollectionMachine } from '../../src/kinds/machines.ts'
import { id } from './kit.ts'
import { Reference } from './merge-reference.ts'
import type { Displacement, Entry, Kind } from './merge-reference.ts'
import { finish, Stamped } from './stamped.ts'

type Call = readonly [method: string, ...args: unknown[]]
type Draw = (below: number) => number

const MACHINES: Record<Kind, (capacity: number) => CollectionMachine<unknown>> = {
  map: () => mapMachine({ id }),
  set: () => setMachine({ id }),
  vec: () => vecMachine({ id }),
  cell: () => cellMachine({ id }),
  once: () => onceMachine({ id }),
  queue: (capacity) => priorityQueueMachine({ id, capacity }),
}

function drawCall(kind: Kind, draw: Draw, scale: number, length: number): Call {
  const key = (): string => `k${draw(scale)}`
  const value = (): number => draw(3)
  const maybe = (): number | undefined => (draw(3) === 0 ? undefined : value())
  const index = (): number => draw(length + 2) - draw(2)
  const some = (item: () => unknown): unknown[] => Array.from({ length: draw(scale) }, item)
  const clear: Call[] = draw(4) === 0 ? [['clear']] : []
  // prettier-ignore
  const calls: Record<Kind, () => Call[]> = {
    map: () => [['insert', key(), value()], ['extend', some(() => [key(), value()])], ['compareExchange', key(), maybe(), maybe()],
      ['remove', key()], ['removeMany', some(key)], ...clear],
    set: () => [['insert', key()], ['extend', some(key)], ['remove', key()], ['removeMany', some(key)], ...clear],
    vec: () => [['pushBack', value()], ['pushFront', value()], ['insert', index(), value()], ['extend', some(value)], ['set', index(), value()],
      ['swap', index(), index()], ['swap', index(), index()], ['remove', index()], ['popBack'], ['popFront'], ['truncate', index()], ...clear],
    cell: () => [['write', value()], ['compareExchange', maybe(), maybe()], ...clear],
    once: () => [['write', value()]],
    queue: () => [['insert', value(), key(), value()], ['extend', some(() => [value(), key(), value()])], ['updatePriority', key(), value()],
      ['updateValue', key(), value()], ['compareExchangeValue', key(), value(), maybe()], ['remove', key()], ['removeMany', some(key)],
      ['removeRange', { from: 1 + value() }], ['popMin'], ['popMax'], ...clear],
  }
  const all = calls[kind]()
  return all[draw(all.length)] as Call
}

/** An entry as the collection's iterator yields it. */
function shown(kind: Kind, { key, value, priority }: Entry): unknown {
  return { map: [key, value], set: key, queue: [priority, key, value], vec: value, cell: value, once: value }[kind]
}

function reported(kind: Kind, { kept, lost }: Displacement): unknown {
  const valueOf = (entry: Entry | undefined): unknown => entry && (kind === 'queue' ? shown(kind, entry) : entry.value)
  return { key: lost.key || undefined, kept: valueOf(kept), value: valueOf(lost) }
}

/** One lineage in three forms: a member that applies every command, one that installs snapshots, and the reference. */
class Lineage {
  readonly member: Stamped
  readonly reference: Reference
  installed: Stamped

  constructor(member: Stamped, reference: Reference) {
    this.member = member
    this.reference = reference
    this.installed = member.fork()
  }

  write(stamp: string, [method, ...args]: Call): void {
    const calls = this.member.write(stamp, method, ...args)
    const expected = this.reference.apply(method, args, stamp)
    assert.deepEqual(new Set(calls), expected)
    assert.equal(calls[0], [...expected][0])
    assert.deepEqual(this.installed.write(stamp, method, ...args), calls)
  }

  forget(stamp: string): void {
    for (const stamps of [this.member.coverage.stamps, this.installed.coverage.stamps, this.reference.covered]) stamps.delete(stamp)
  }

  /** Returns a function that merges the other lineage's current state. */
  receive(other: Lineage, isAbridged: boolean): () => void {
    const whole = other.member.contribution()
    const incoming = isAbridged ? this.reference.abridge(other.reference) : other.reference.copy()
    const [first, second] = isAbridged ? [this.member.abridge(whole), this.installed.abridge(whole)] : [whole, whole]
    assert.deepEqual([...first.records], [...second.records])
    return () => {
      const { displaced, dropped, isChanged } = this.reference.merge(incoming)
      const outcome = this.member.merge(first)
      assert.deepEqual([outcome.isChanged, new Set(outcome.calls)], [isChanged, dropped])
      assert.deepEqual(this.member.report, { dropped: 0, displaced: displaced.map((each) => reported(this.reference.kind, each)) })
      assert.deepEqual(this.installed.merge(second), outcome)
    }
  }

  check(): void {
    const { kind, entries } = this.reference
    const { state, size } = this.member.machine
    const found =
      kind === 'cell' || kind === 'once' ? [(state as CellState<number>).get()].slice(0, size) : [...(state as Iterable<unknown>)]
    assert.deepEqual(found, entries.map((entry) => shown(kind, entry))) // prettier-ignore
  }
}

/** Lineages that forked before stamps began. */
function beginLineages(kind: Kind, draw: Draw, scale: number): Lineage[] {
  const capacity = Math.ceil(scale * 0.6)
  const calls = (): Call[] => Array.from({ length: draw(kind === 'once' ? 2 : 6) }, () => drawCall(kind, draw, scale, 2))
  const shared = calls()
  return Array.from({ length: 3 }, () => {
    const [member, reference] = [new Stamped(() => MACHINES[kind](capacity)), new Reference(kind, capacity)]
    for (const [i, [method, ...args]] of [...shared, ...calls()].entries()) {
      member.replica.write(method, ...args)
      reference.apply(method, args, `old:${i}`)
    }
    finish(member.machine.merging.restamp())
    reference.restamp()
    return new Lineage(member, reference)
  })
}

function play(kind: Kind, seed: number, scale: number): void {
  let state = seed
  const draw: Draw = (below) => Math.floor(((state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0) / 2 ** 32) * below)
  const pick = <T>(list: readonly T[]): T => list[draw(list.length)] as T
  const lineages = beginLineages(kind, draw, scale)
  // The numbers of two sessions cross the bounds of a block.
  const sessions = [0, 2 ** 28 - 5, 2 ** 53 - 100].map((number, i) => ({ name: `sessión${i}`, number }))
  const sent: [string, Call][] = []
  const pending: (() => void)[] = []
  for (let step = 0; step < 60; step++) {
    const [lineage, other, action] = [pick(lineages), pick(lineages), draw(20)]
    if (action < 10) {
      const session = pick(sessions)
      sent.push([`${session.name}:${++session.number}`, drawCall(kind, draw, scale, lineage.reference.entries.length)])
      lineage.write(...(sent.at(-1) as [string, Call]))
    } else if (action < 12) {
      const [stamp, call] = sent.at(-1 - draw(2)) ?? []
      const isKnown = lineage.reference.covered.has(stamp ?? '') || lineage.reference.entries.some((entry) => entry.stamp === stamp)
      if (stamp !== undefined && call !== undefined && !isKnown) lineage.write(stamp, call) // a call in flight runs on both sides
    } else if (action < 15) {
      lineage.receive(other, draw(2) === 0)()
      const bytes = lineage.member.bytes()
      lineage.receive(other, draw(2) === 0)()
      assert.equal(lineage.member.bytes(), bytes, 'a repeated merge changes nothing')
    } else if (action === 15) pending.push(lineage.receive(other, true))
    else if (action === 16) pending.shift()?.()
    else if (action === 17) lineage.forget(pick([...lineage.reference.covered]))
    else if (action === 18) lineages[draw(lineages.length)] = new Lineage(other.member.fork(), other.reference.copy())
    else {
      finish(lineage.member.prepare(other.member.contribution()).steps) // a dry run
      assert.equal(lineage.installed.bytes(), lineage.member.bytes())
      lineage.installed = lineage.member.fork()
    }
    lineage.check()
  }
}

test.each(Object.keys(MACHINES) as Kind[])('forks and merges of a %s follow the reference', { tags: ['slow'] }, async (kind) => {
  const scale = fc.constantFrom(3, 4, 5, 6, 8, 12, 150)
  await fc.assert(
    fc.property(fc.noShrink(fc.noBias(fc.nat())), fc.noBias(scale), (seed, size) => play(kind, seed, size)),
    { numRuns: kind === 'cell' || kind === 'once' ? 20 : sized(25, 50) },
  )
})
