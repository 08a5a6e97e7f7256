import { Automata, type Known, type Local, type Output, type View } from './automaton.ts'
import { hashOf } from './canonical.ts'
import { lackedBy } from './kept-commands.ts'
import type { Input } from './member.ts'
import { type MemberSetup, quorumOf } from './setup.ts'

/** An action of the adversary, or a step that happens by itself. Durations are in ticks. */
export type Action =
  /** The next message from one member to another arrives. */
  | { readonly type: 'deliver'; readonly from: number; readonly to: number }
  /** The second message in the queue arrives before the first. */
  | { readonly type: 'overtake'; readonly from: number; readonly to: number }
  /** Time passes for everybody. */
  | { readonly type: 'tick' }
  /** Messages from one member to another are delayed, but not lost. */
  | { readonly type: 'hold'; readonly from: number; readonly to: number; readonly ticks: number }
  /** The members of `group` lose their bonds with `others` (default: all others), and all messages in flight. */
  | { readonly type: 'cut'; readonly group: readonly number[]; readonly others?: readonly number[]; readonly ticks: number }
  /**
   * A process is killed, and restarts after `ticks` (`Infinity`: never). With `isLost`, its messages in flight are
   * lost.
   */
  | { readonly type: 'crash'; readonly place: number; readonly ticks: number; readonly isWiped: boolean; readonly isLost: boolean }
  | { readonly type: 'leave'; readonly place: number; readonly ticks: number }
  /** A member's disk stalls, so that no write becomes durable. */
  | { readonly type: 'stall'; readonly place: number; readonly ticks: number }
  /** One member is paused. */
  | { readonly type: 'sleep'; readonly place: number; readonly ticks: number }
  | { readonly type: 'propose'; readonly place: number }
  /** An operator calls `recover()` on a member. */
  | { readonly type: 'recover'; readonly place: number }

/** An immutable state of all members and the network. */
export interface World {
  readonly locals: readonly Local[]
  /** The messages in flight for each pair of members, at index `from * n + to`. */
  readonly queues: readonly (readonly Known[])[]
  /**
   * Remaining ticks of each fault. Cuts and holds are indexed by pair (`from * n + to`), the other faults by member.
   */
  readonly cuts: readonly number[]
  readonly holds: readonly number[]
  readonly downs: readonly number[]
  readonly stalls: readonly number[]
  readonly sleeps: readonly number[]
  /** Bit sets of commands: those proposed so far, those seen applied, and those of which no copy is left. */
  readonly proposed: number
  readonly acknowledged: number
  readonly excused: number
  /**
   * Bit sets of commands that were reported to an application: in an event, in which case they must still arrive, or
   * only as part of an ended lineage's state.
   */
  readonly owed: number
  readonly told: number
}

/** Thrown when an invariant is violated. */
export class Broken extends Error {}

/** A mutable copy of a world. Only `locals` and `queues` are copied; the other arrays are shared. */
type Draft = { -readonly [K in keyof Omit<World, 'locals' | 'queues'>]: World[K] } & {
  readonly locals: Local[]
  readonly queues: (readonly Known[])[]
}

/** The rules by which a world advances, one action at a time. */
export class Physics {
  readonly automata: Automata
  readonly size: number
  readonly #down: readonly Known[]
  readonly #plain: Record<'start' | 'crash' | 'wipe' | 'stall' | 'flush' | 'leave', Known>
  /** Pairs of states that have been compared. */
  readonly #compared = new Set<number>()

  constructor(setups: readonly MemberSetup[]) {
    this.automata = new Automata(setups)
    this.size = setups.length
    this.#down = setups.map(({ name }) => this.automata.know({ type: 'down', peer: name }))
    const plain = (type: 'start' | 'crash' | 'wipe' | 'stall' | 'flush' | 'leave'): Known => this.automata.know({ type })
    this.#plain = {
      start: plain('start'), crash: plain('crash'), wipe: plain('wipe'), stall: plain('stall'), flush: plain('flush'), leave: plain('leave'),
    } // prettier-ignore
  }

  /** The initial world. All members start with the first tick. */
  get nothing(): World {
    const { size } = this
    const pairs = new Array<number>(size * size).fill(0)
    const places = new Array<number>(size).fill(0)
    return {
      locals: places.map((_, place) => this.automata.first(place)),
      queues: pairs.map(() => []),
      cuts: pairs, holds: pairs, downs: places, stalls: places, sleeps: places, proposed: 0, acknowledged: 0, excused: 0, owed: 0, told: 0,
    } // prettier-ignore
  }

  keyOf({ locals, queues, cuts, holds, downs, stalls, sleeps, proposed, acknowledged, excused, owed, told }: World): number {
    let text = ''
    for (const { id } of locals) text += `${id} `
    for (const queue of queues) {
      for (const { number } of queue) text += `${number} `
      text += ','
    }
    return hashOf(
      `${text}${cuts.join('')}|${holds.join('')}|${downs.join(' ')}|${stalls.join('')}|${sleeps.join('')}|${proposed} ${acknowledged} ${excused} ${owed} ${told}`,
    )
  }

  /**
   * Returns the action that happens if the adversary does nothing: a delivery if a message is in flight, otherwise a
   * tick.
   */
  next(world: World): Action {
    const { queues, holds } = world
    for (let pair = 0; pair < queues.length; pair++) {
      if ((queues[pair] as readonly Known[]).length > 0 && holds[pair] === 0)
        return { type: 'deliver', from: Math.floor(pair / this.size), to: pair % this.size }
    }
    return { type: 'tick' }
  }

  /** Returns the world after an action. Throws `Broken` if an invariant is violated. */
  act(world: World, action: Action): World {
    const draft: Draft = { ...world, locals: [...world.locals], queues: [...world.queues] }
    switch (action.type) {
      case 'deliver':
        this.#deliver(draft, action.from, action.to)
        break
      case 'overtake': {
        const pair = action.from * this.size + action.to
        const [first, second, ...rest] = draft.queues[pair] as readonly [Known, Known]
        draft.queues[pair] = [second, first, ...rest]
        this.#deliver(draft, action.from, action.to)
        break
      }
      case 'tick':
        this.#tick(draft)
        break
      case 'hold':
        draft.holds = withAt(draft.holds, action.from * this.size + action.to, action.ticks)
        break
      case 'cut':
        this.#cut(draft, action)
        break
      case 'crash':
        if (action.isLost) for (let to = 0; to < this.size; to++) draft.queues[action.place * this.size + to] = []
        this.#take(draft, action.place, this.#plain.crash)
        if (action.isWiped) this.#take(draft, action.place, this.#plain.wipe)
        this.#excuse(draft)
        draft.downs = withAt(draft.downs, action.place, action.ticks)
        break
      case 'leave':
        draft.downs = withAt(draft.downs, action.place, action.ticks)
        this.#take(draft, action.place, this.#plain.leave)
        break
      case 'stall':
        draft.stalls = withAt(draft.stalls, action.place, action.ticks)
        this.#take(draft, action.place, this.#plain.stall)
        break
      case 'sleep':
        draft.sleeps = withAt(draft.sleeps, action.place, action.ticks)
        break
      case 'recover':
        this.#take(draft, action.place, this.automata.know({ type: 'recover' }))
        break
      case 'propose':
        this.#take(draft, action.place, this.automata.know({ type: 'propose', text: textOf(draft.proposed) }))
        draft.proposed++
    }
    return draft
  }

  #deliver(draft: Draft, from: number, to: number): void {
    const pair = from * this.size + to
    const [known, ...rest] = draft.queues[pair] as readonly Known[]
    draft.queues[pair] = rest
    const view = (draft.locals[to] as Local).view
    if (known === undefined || !view.isUp) return
    const { input } = known
    const sender = this.#name(from)
    if (input.type !== 'up' && !view.peers.includes(sender)) return
    // Deliver the snapshot only if the process that asked for it is still running.
    if (
      input.type === 'up' &&
      !rest.includes(this.#down[from] as Known) &&
      !(draft.locals[from] as Local).view.peers.includes(this.#name(to))
    ) {
      draft.queues[to * this.size + from] = [this.#up(draft, to)]
    }
    this.#take(draft, to, known)
  }

  #tick(draft: Draft): void {
    const { size } = this
    for (let place = 0; place < size; place++) {
      if (draft.stalls[place] === 1) this.#take(draft, place, this.#plain.flush)
      const { view } = draft.locals[place] as Local
      if (!view.isUp && (draft.downs[place] as number) <= 1) this.#take(draft, place, this.#plain.start)
      else if (view.isUp && view.wanted !== undefined) this.#fetch(draft, place, view)
    }
    for (const each of ['cuts', 'holds', 'downs', 'stalls', 'sleeps'] as const)
      if (draft[each].some((ticks) => ticks > 0)) draft[each] = draft[each].map((ticks) => Math.max(0, ticks - 1))
    for (let a = 0; a < size; a++) for (let b = a + 1; b < size; b++) this.#connect(draft, a, b)
    for (let place = 0; place < size; place++) {
      const { view } = draft.locals[place] as Local
      if (!view.isUp || draft.sleeps[place] !== 0) continue
      const heard = view.peers.filter((peer) => {
        const from = this.automata.setups.findIndex(({ name }) => name === peer)
        return (draft.locals[from] as Local).view.isUp && draft.holds[from * size + place] === 0 && draft.sleeps[from] === 0
      })
      this.#take(draft, place, this.automata.know({ type: 'tick', heard }))
    }
  }

  /** Starts a bond between two members that can reach each other. The first one opens it, and the other responds. */
  #connect(draft: Draft, a: number, b: number): void {
    const { size } = this
    if (draft.cuts[a * size + b] !== 0) return
    const [x, y] = [(draft.locals[a] as Local).view, (draft.locals[b] as Local).view]
    const [there, back] = [a * size + b, b * size + a]
    if (!x.isUp || !y.isUp || (draft.queues[there] as readonly Known[]).length + (draft.queues[back] as readonly Known[]).length > 0) return
    if (this.automata.setups[a]?.isObserver === true && this.automata.setups[b]?.isObserver === true) return
    const [isKnown, knows] = [x.peers.includes(this.#name(b)), y.peers.includes(this.#name(a))]
    if (isKnown !== knows) throw new Error(`a bond has one end: ${this.#name(a)} and ${this.#name(b)}`)
    if (isKnown) return
    draft.queues[there] = [this.#up(draft, a)]
  }

  #up(draft: Draft, place: number): Known {
    const { incarnation } = (draft.locals[place] as Local).view
    const quorum = quorumOf(this.automata.setups[place]?.replicas)
    return this.automata.know({ type: 'up', member: { peerId: this.#name(place), incarnation }, quorum } as Input)
  }

  #name(place: number): string {
    return this.automata.setups[place]?.name as string
  }

  #fetch(draft: Draft, place: number, { wanted, peers }: View): void {
    const { name = '', lineage } = wanted ?? {}
    const isServed = draft.locals.some(
      ({ view }, from) => view.isUp && view.lineage === lineage && peers.includes(this.#name(from)) && view.serves.includes(name),
    )
    const state = isServed ? this.automata.states.get(name) : undefined
    this.#take(draft, place, this.automata.know({ type: 'fetched', state }))
  }

  #cut(draft: Draft, { group, others, ticks }: Extract<Action, { type: 'cut' }>): void {
    const { size } = this
    const cuts = [...draft.cuts]
    for (const a of group) {
      for (let b = 0; b < size; b++) {
        if (group.includes(b) || others?.includes(b) === false) continue
        cuts[a * size + b] = cuts[b * size + a] = ticks
        this.#hangUp(draft, a, b, true)
        this.#hangUp(draft, b, a, true)
      }
    }
    draft.cuts = cuts
  }

  /** `to` will notice that its bond with `from` is gone. */
  #hangUp(draft: Draft, from: number, to: number, isLost: boolean): void {
    const pair = from * this.size + to
    const queue = isLost ? [] : (draft.queues[pair] as readonly Known[])
    const { view } = draft.locals[to] as Local
    const notices = view.isUp && (queue.length > 0 || view.peers.includes(this.#name(from)))
    draft.queues[pair] = notices ? [...queue, this.#down[from] as Known] : []
  }

  /** Passes one input to one member. */
  #take(draft: Draft, place: number, input: Known): void {
    const before = draft.locals[place] as Local
    const { next, outputs, violation } = this.automata.step(before, input)
    if (violation !== undefined) throw new Broken(`${this.#name(place)}: ${violation}`)
    draft.locals[place] = next
    for (const { to, input: message } of outputs) this.#send(draft, place, to, message)
    const hasGone = before.view.isUp && (!next.view.isUp || next.view.incarnation !== before.view.incarnation)
    if (hasGone) {
      for (let other = 0; other < this.size; other++) {
        if (other === place) continue
        draft.queues[other * this.size + place] = []
        this.#hangUp(draft, place, other, false)
      }
      // Commands that only this member held in memory are lost with it.
      if (!next.view.isUp) this.#excuse(draft)
    }
    if (next === before) return
    if (next.view.isUp && this.automata.setups[place]?.replicas !== undefined) this.#judgeLeaving(draft, place, before.view, next.view)
    if (next.view.yieldsTo !== before.view.yieldsTo && next.view.role === 'leader') this.#judgeYield(draft, place, next.view)
    if (next.view.isUp && next.view.incarnation !== before.view.incarnation) this.#mourn(draft, place, before.view, next.view)
    for (const text of next.view.applied) draft.acknowledged |= 1 << numberOf(text)
    if (next.view.toldOf !== before.view.toldOf) {
      for (const text of next.view.toldOf.entries) draft.owed |= 1 << numberOf(text)
      for (const text of next.view.toldOf.state) draft.told |= 1 << numberOf(text)
    }
    this.#compare(draft, next)
  }

  /** Checks that a member leaves its lineage, and a leader ends it, only for a lineage that has all its commands. */
  #judgeLeaving({ locals }: Draft, place: number, before: View, after: View): void {
    const views = locals.map(({ view }) => view)
    const dropped = after.lineage === before.lineage ? undefined : lackedBy(views, after.lineage, before)
    if (dropped !== undefined) throw new Broken(`${this.#name(place)} leaves its lineage for one that lacks ${dropped}`)
    const isEnding = after.role === 'leader' && after.yieldsTo !== undefined && before.yieldsTo === undefined
    const lacked = isEnding ? lackedBy(views, after.yieldsTo, after) : undefined
    if (lacked !== undefined) throw new Broken(`${this.#name(place)} ends its lineage for one that lacks ${lacked}`)
  }

  /** Checks that a lineage does not yield to one that it must outrank. */
  #judgeYield({ locals }: Draft, place: number, { lineage, yieldsTo, applied }: View): void {
    const preferred = locals.map(({ view }) => view).filter((view) => view.isUp && view.lineage === yieldsTo)
    if (preferred.some((successor) => successor.role === 'leader' && successor.yieldsTo !== undefined))
      throw new Broken(`${this.#name(place)} yields to a history that yields itself`)
    if (this.automata.setups[place]?.replicas !== undefined) return // `#judgeLeaving` applies instead
    if (preferred.some(({ ancestors }) => ancestors.includes(lineage ?? '')))
      throw new Broken(`${this.#name(place)} yields to a child of its history`)
    if (applied.length > 0 && preferred.length > 0 && preferred.every((successor) => successor.applied.length === 0))
      throw new Broken(`${this.#name(place)} yields, with commands, to an empty history`)
  }

  /**
   * Checks that the commands that a member discards when it restarts as a new incarnation still exist on some member.
   */
  #mourn(draft: Draft, place: number, before: View, after: View): void {
    for (const text of before.held) {
      const isAcknowledged = (draft.acknowledged & (1 << numberOf(text))) !== 0
      if (isAcknowledged && !after.toldOf.state.includes(text) && !draft.locals.some(({ view }) => view.held.has(text)))
        throw new Broken(`${this.#name(place)} comes back as another member, and with it the last copy of ${text} is gone`)
    }
  }

  #send(draft: Draft, from: number, to: number, message: Output['input']): void {
    const pair = from * this.size + to
    const receiver = (draft.locals[to] as Local).view
    if (draft.cuts[pair] === 0 && receiver.isUp) draft.queues[pair] = [...(draft.queues[pair] as readonly Known[]), message]
  }

  /** Marks the commands of which no member has a copy as legitimately lost. */
  #excuse(draft: Draft): void {
    for (let number = 0; number < draft.proposed; number++) {
      const text = textOf(number)
      if ((draft.acknowledged & (1 << number)) !== 0 && !draft.locals.some(({ view }) => view.held.has(text))) draft.excused |= 1 << number
    }
  }

  #compare(draft: Draft, changed: Local): void {
    for (const other of draft.locals) {
      if (other === changed || !other.view.isUp || !changed.view.isUp || other.view.lineage !== changed.view.lineage) continue
      const [a, b] = other.id < changed.id ? [other, changed] : [changed, other]
      const pair = a.id * 2 ** 26 + b.id
      if (this.#compared.has(pair)) continue
      const problem = differenceOf(a.view, b.view)
      if (problem !== undefined) throw new Broken(`${this.#name(a.place)} and ${this.#name(b.place)} ${problem}`)
      this.#compared.add(pair)
    }
  }
}

/** Describes how two members of one lineage are inconsistent, if they are. */
function differenceOf(a: View, b: View): string | undefined {
  if (a.role === 'leader' && b.role === 'leader' && a.term === b.term) return `both lead term ${a.term}`
  const first = Math.max(a.base, b.base)
  const last = Math.min(a.base + a.terms.length, b.base + b.terms.length) - 1
  let agrees = false
  for (let index = last; index >= first; index--) {
    const [i, j] = [index - a.base, index - b.base]
    const isSame = a.terms[i] === b.terms[j]
    const isEqual = a.hashes[i] === b.hashes[j]
    if (isSame && !isEqual && index > first) return `have the same term at ${index}, and other entries up to there`
    if (agrees && !isSame) return `agree above ${index} and not there`
    if (!isEqual && index <= Math.min(a.commit, b.commit)) return `have committed other entries up to ${index}`
    agrees ||= isSame
  }
  return undefined
}

export function textOf(number: number): string {
  return `c${number}`
}

function numberOf(text: string): number {
  return Number(text.slice(1))
}

function withAt(list: readonly number[], at: number, value: number): number[] {
  const copy = [...list]
  copy[at] = value
  return copy
}
