import type { Role } from '../../src/logic/effects.ts'
import type { SnapshotMeta } from '../../src/logic/snapshot/snapshot-meta.ts'
import { hashOf, textOfMember } from './canonical.ts'
import { type MachineState, textsOf } from './disk.ts'
import { type Input, Member, type Remains } from './member.ts'
import type { MemberSetup } from './setup.ts'

/** Maximum number of cached cores. A core for any other state is rebuilt by replaying its inputs. */
const MAX_LIVE = 20_000

/** The part of a member's state that the world can inspect. */
export interface View {
  readonly name: string
  readonly isUp: boolean
  readonly incarnation: string
  readonly peers: readonly string[]
  readonly lineage: string | undefined
  /** The ancestors of the member's lineage. */
  readonly ancestors: readonly string[]
  /** The lineage to which the log yields, if it has a `yield` entry. */
  readonly yieldsTo: string | undefined
  /** The incarnation of each voter in the member's latest configuration, by name. */
  readonly voters: ReadonlyMap<string, string>
  readonly role: Role
  readonly term: number
  readonly leader: string | undefined
  readonly commit: number
  /** The index from which the term and running hash of each entry are listed. */
  readonly base: number
  readonly terms: readonly number[]
  readonly hashes: readonly number[]
  readonly applied: readonly string[]
  /** The commands in the member's log and snapshot, committed or not. */
  readonly logged: readonly string[]
  /** Every command that this member or its store still has in any form. */
  readonly held: ReadonlySet<string>
  /** The snapshot that the member is fetching, and the lineage that a peer must be in to serve it. */
  readonly wanted: { readonly name: string; readonly lineage: string | undefined } | undefined
  readonly toldOf: Member['toldOf']
  /** Names of the snapshots that the member can serve. */
  readonly serves: readonly string[]
  readonly isWaiting: boolean
}

/** An input together with its unique number. */
export interface Known {
  readonly number: number
  readonly input: Input
}

/** A message or bond change in flight: its destination, and the input that it becomes there. */
export interface Output {
  readonly to: number
  readonly input: Known
}

export interface Step {
  readonly next: Local
  readonly outputs: readonly Output[]
  /** The invariant that this step violates, if any. */
  readonly violation: string | undefined
}

/** One state of one member. Equal states are the same object. */
export class Local {
  readonly id: number
  readonly place: number
  readonly view: View
  readonly steps = new Map<number, Step>()
  /** The previous state and input through which this state was first reached. */
  readonly from: { readonly local: Local; readonly input: Input } | undefined
  /** Everything that remains of a member that is not running. */
  readonly remains: Remains | undefined
  member: Member | undefined

  constructor(id: number, place: number, member: Member, from: Local['from']) {
    this.id = id
    this.place = place
    this.from = from
    this.view = viewOf(member)
    this.remains = member.core === undefined ? member.remains : undefined
  }
}

/**
 * Models the members of a world as automata with memoised steps. Members share no state, so a step has the same result
 * whatever the others do. Only a step that has never been taken runs a core.
 */
export class Automata {
  readonly setups: readonly MemberSetup[]
  readonly #places: ReadonlyMap<string, number>
  readonly #locals = new Map<string, Local>()
  readonly #inputs = new Map<string, Known>()
  readonly #live: Local[] = []
  #nextLive = 0
  /** The states of the state machines, keyed by the log that produced them. */
  readonly states = new Map<string, MachineState>()
  /** Number of steps that ran a core, and of those that only replayed inputs to rebuild a state. */
  readonly counts = { steps: 0, replayed: 0 }

  constructor(setups: readonly MemberSetup[]) {
    this.setups = setups
    this.#places = new Map(setups.map(({ name }, place) => [name, place]))
  }

  get size(): number {
    return this.#locals.size
  }

  first(place: number): Local {
    const member = new Member(this.setups[place] as MemberSetup)
    return this.#intern(place, member, undefined)
  }

  know(input: Input): Known {
    const text = JSON.stringify(input, (key, value: unknown) =>
      key === 'encoded' ? undefined : value instanceof Uint8Array ? String.fromCharCode(...value) : value,
    )
    let known = this.#inputs.get(text)
    if (known === undefined) this.#inputs.set(text, (known = { number: this.#inputs.size, input }))
    return known
  }

  step(local: Local, { number, input }: Known): Step {
    const known = local.steps.get(number)
    if (known !== undefined) return known
    const step = this.#run(local, input)
    local.steps.set(number, step)
    return step
  }

  #run(local: Local, input: Input): Step {
    const member = this.#awaken(local)
    this.counts.steps++
    let violation: string | undefined
    let outputs: Output[] = []
    try {
      const { name } = member.setup
      outputs = member.handle(input).map(({ to, message }) => ({
        to: this.#places.get(to) as number,
        input: this.know({ type: 'message', from: name, message }),
      }))
    } catch (error) {
      violation = (error as Error).message
    }
    for (const { meta, state } of member.snapshots.values()) this.states.set(nameOf(meta), state)
    return { next: this.#intern(local.place, member, { local, input }), outputs, violation }
  }

  /** Returns a member in this state, which the caller may change. */
  #awaken(local: Local): Member {
    const { member } = local
    if (member !== undefined) {
      local.member = undefined
      return member
    }
    const inputs: Input[] = []
    let at = local
    while (at.from !== undefined && at.remains === undefined) {
      inputs.push(at.from.input)
      at = at.from.local
    }
    const again = new Member(this.setups[local.place] as MemberSetup, at.remains)
    this.counts.replayed += inputs.length
    for (const input of inputs.reverse()) again.handle(input)
    return again
  }

  #intern(place: number, member: Member, from: Local['from']): Local {
    const text = `${place} ${textOfMember(member)}`
    const key = `${hashOf(text)}`
    let local = this.#locals.get(key)
    if (local === undefined) this.#locals.set(key, (local = new Local(this.#locals.size, place, member, from)))
    if (local.member === undefined) {
      local.member = member
      const evicted = this.#live[this.#nextLive]
      if (evicted !== undefined) evicted.member = undefined
      this.#live[this.#nextLive] = local
      this.#nextLive = (this.#nextLive + 1) % MAX_LIVE
    }
    return local
  }
}

/** Returns a name for the state in a snapshot. The log's running hash identifies the entries that produced it. */
function nameOf({ index, hash }: SnapshotMeta): string {
  return `${index}/${hash}`
}

function viewOf(member: Member): View {
  const { core, disk, machine, calls, handing, incarnation, wanted, successor, toldOf } = member
  const { name } = member.setup
  const stored = [...(disk?.snapshot?.state.texts ?? []), ...textsOf(disk?.entries ?? [])]
  const held = new Set([...machine.texts, ...stored])
  for (const text of textsOf([...calls, ...handing].map((data) => ({ data })))) held.add(text)
  for (const text of textsOf((disk?.ended ?? []).flatMap(({ entries }) => entries))) held.add(text)
  if (core === undefined) {
    return {
      name, isUp: false, incarnation, peers: [], lineage: disk?.hardState.lineage?.id, ancestors: [], yieldsTo: undefined, voters: new Map(), role: 'follower', term: 0, leader: undefined, commit: 0,
      base: 0, terms: [], hashes: [], applied: [], logged: stored, held, wanted: undefined, toldOf, serves: [], isWaiting: false,
    } // prettier-ignore
  }
  const { lineage, role, term, leader, commit, log, peers } = core.state
  const terms: number[] = []
  const hashes: number[] = []
  for (let index = log.base.index; index <= log.lastIndex; index++) {
    terms.push(log.termAt(index) ?? 0)
    hashes.push(log.hashAt(index) ?? 0)
  }
  const logged = [...machine.texts, ...textsOf(log.slice(log.first, log.lastIndex))]
  for (const text of logged) held.add(text)
  const end = log.yieldIndex === undefined ? undefined : log.spanAt(log.yieldIndex)?.data
  return {
    name, isUp: true, incarnation, peers: [...peers.keys()], lineage: lineage?.id, ancestors: log.binding.line.slice(0, -1).map(({ id }) => id), yieldsTo: end?.kind === 'yield' ? end.to : undefined, role, term, leader, commit, base: log.base.index, terms, hashes,
    voters: new Map(log.configuration.voters.map((voter) => [voter.peerId, voter.incarnation])), applied: machine.texts, logged, held, toldOf,
    wanted: successor !== undefined ? { name: nameOf(successor.snapshot), lineage: successor.by.line.at(-1)?.id } : wanted && { name: nameOf(wanted), lineage: lineage?.id },
    serves: [...member.snapshots.values()].map(({ meta }) => nameOf(meta)), isWaiting: calls.length + handing.length > 0,
  } // prettier-ignore
}
