import type { PeerId, Prng } from '@mosaik/core'
import { type Core, createCore } from '../../src/logic/core.ts'
import type { Effect, PersistEffect, SendEffect } from '../../src/logic/effects.ts'
import { type CommandsData, entriesOf, type Entry } from '../../src/logic/entry.ts'
import type { Event } from '../../src/logic/events.ts'
import { MAX_LEVEL, versionOfLevel } from '../../src/logic/level.ts'
import { mayEnterService } from '../../src/logic/lineage/hold.ts'
import type { Lineage } from '../../src/logic/lineage/lineage.ts'
import { mayCompleteMove } from '../../src/logic/lineage/merge-handoff.ts'
import { unmergedCommandsOf, containmentTestOf } from '../../src/logic/lineage/unmerged.ts'
import type { Message, Proposal } from '../../src/logic/messages.ts'
import type { SnapshotMeta } from '../../src/logic/snapshot/snapshot-meta.ts'
import type { MemberId } from '../../src/logic/types.ts'
import { validate } from '../logic/validate.ts'
import {
  type Disk,
  emptyDisk,
  installed,
  keyOf,
  type MachineState,
  NOTHING,
  restoredFrom,
  type StoredSnapshot,
  textsOf,
  written,
} from './disk.ts'
import { type MemberSetup, optionsOf, TICK } from './setup.ts'

/** Number of ticks between two attempts of a call. */
const RETRY = 2

type Breach = Extract<Effect, { type: 'breach' }>
type Successor = Extract<Effect, { type: 'need-successor' }>

/** The state that outlasts a member's process. */
export interface Remains {
  readonly disk: Disk | undefined
  /** Processes started so far. */
  readonly lives: number
  /** Incarnations so far. */
  readonly births: number
}

/** An input to a member. */
export type Input =
  | { readonly type: 'start' | 'crash' | 'wipe' | 'stall' | 'flush' | 'leave' | 'recover' }
  /** `heard` lists the peers whose bond was active just now. */
  | { readonly type: 'tick'; readonly heard: readonly string[] }
  | { readonly type: 'message'; readonly from: string; readonly message: Message }
  | { readonly type: 'up'; readonly member: MemberId; readonly quorum: number }
  | { readonly type: 'down'; readonly peer: string }
  | { readonly type: 'propose'; readonly text: string }
  /** The snapshot in `wanted` or `successor` has arrived, or could not be fetched. */
  | { readonly type: 'fetched'; readonly state: MachineState | undefined }

export interface Sent {
  readonly to: string
  readonly message: Message
}

/** Offsets that make each member's random numbers different. */
const SPREAD = [0, 0.5, 0.25, 0.75, 0.125, 0.625, 0.375, 0.875]
const utf8 = new TextEncoder()

/**
 * A core with its store, state machine and client, as one automaton: the same inputs give the same state and messages.
 */
export class Member {
  readonly setup: MemberSetup
  core: Core | undefined
  disk: Disk | undefined
  lives: number
  births: number
  incarnation = ''
  machine: MachineState = NOTHING
  /** The snapshots that the member has taken or installed, by index. */
  readonly snapshots = new Map<number, StoredSnapshot>()
  /** Commands that this member's application waits for. */
  calls: readonly CommandsData[] = []
  /** Commands of ended lineages that the member has not yet seen applied in its current one. */
  handing: readonly CommandsData[] = []
  /** Commands that were reported to the application in an event, or as part of an ended lineage's state. */
  toldOf: { readonly entries: readonly string[]; readonly state: readonly string[] } = { entries: [], state: [] }
  triedAt = 0
  called = 0
  /** Number of random ids drawn so far. `drawn` counts random numbers, of which a few distinct values suffice. */
  drawnIds = 0
  drawn = 0
  wanted: SnapshotMeta | undefined
  successor: Successor | undefined
  isStalled = false
  readonly writes: PersistEffect[] = []
  storedWrite = 0
  readonly held: SendEffect[] = []
  /** The messages that the last input produced. */
  sent: Sent[] = []
  readonly #inbox: Event[] = []
  /** The effect after which the member must restart as a new incarnation. */
  #breach: Breach | undefined
  #hasLeft = false

  constructor(setup: MemberSetup, { disk, lives, births }: Remains = { disk: undefined, lives: 0, births: 0 }) {
    this.setup = setup
    this.disk = disk
    this.lives = lives
    this.births = births
  }

  get remains(): Remains {
    return { disk: this.disk, lives: this.lives, births: this.births }
  }

  /** Handles an input and returns the resulting messages. Throws an error that names any violated invariant. */
  handle(input: Input): Sent[] {
    this.sent = []
    switch (input.type) {
      case 'start':
        this.#start()
        break
      case 'crash':
        this.#crash()
        break
      case 'wipe':
        this.disk = undefined
        break
      case 'tick':
        this.#tick(new Map(input.heard.map((name) => [name as PeerId, 0])))
        break
      case 'stall':
        this.isStalled = true
        break
      case 'flush':
        this.isStalled = false
        this.#store()
        break
      case 'leave':
        this.#submit({ type: 'close' })
        break
      case 'recover':
        this.#submit({ type: 'recover' })
        break
      case 'message':
        this.#submit({ type: 'message', from: input.from as PeerId, message: input.message })
        break
      case 'up':
        this.#bond(input.member, input.quorum)
        break
      case 'down':
        for (let i = this.held.length - 1; i >= 0; i--) if (this.held[i]?.to === input.peer) this.held.splice(i, 1)
        this.#submit({ type: 'bond-down', peerId: input.peer as PeerId, broken: true })
        break
      case 'propose':
        this.#call(input.text)
        break
      case 'fetched':
        this.#fetched(input.state)
    }
    this.#report()
    return this.sent
  }

  #start(): void {
    this.lives++
    this.#begin()
    this.#resume()
  }

  /** Starts a new core, from the store's contents or as a new incarnation. */
  #begin(): void {
    const { disk } = this
    if (disk === undefined) this.births++
    this.incarnation = disk?.incarnation ?? String(this.births)
    this.machine = disk?.snapshot?.state ?? NOTHING
    this.snapshots.clear()
    if (disk?.snapshot !== undefined) this.snapshots.set(disk.snapshot.meta.index, disk.snapshot)
    this.writes.length = 0
    this.held.length = 0
    this.storedWrite = 0
    this.wanted = undefined
    this.triedAt = -RETRY * TICK
    this.disk ??= emptyDisk(this.incarnation)
    const options = optionsOf(this.setup, this.incarnation)
    this.core = createCore(options, this.#prng(this.setup.place), disk === undefined ? undefined : restoredFrom(disk))
    this.#report()
    this.#submit({ type: 'tick', elapsed: 0 })
  }

  /** Tells the core of a member with `replicas` that it can hand over no commands, and puts it in service once it has caught up. */
  #report(): void {
    if (this.core === undefined || this.setup.replicas === undefined) return
    const { state } = this.core
    const { first } = state.log
    const holdings = { mergesStates: false, hasStamps: false, resubmits: false, isClosing: false, first }
    if (state.holdings?.first !== first) this.#submit({ type: 'holdings', holdings })
    if (state.log.termAt(state.applied) === state.term && mayEnterService(state)) this.#submit({ type: 'serve' })
  }

  /** Returns a deterministic generator. Its numbers differ between members, and its ids depend on all earlier draws. */
  #prng(place: number): Prng {
    return {
      uint32: () => place,
      float: () => {
        this.drawn = (this.drawn + 1) % SPREAD.length
        return ((place + 0.5) / 5 + (SPREAD[this.drawn] as number)) % 1
      },
      bytes: (length) => {
        const bytes = new Uint8Array(length)
        bytes.set([place, this.lives, this.births, ++this.drawnIds])
        return bytes
      },
    }
  }

  /** A member describes its log only to a peer whose version it knows. Only members with `replicas` need that. */
  #bond(member: MemberId, quorum: number): void {
    this.#submit({ type: 'bond-up', member })
    if (this.setup.replicas === undefined) return
    this.#submit({ type: 'peer-status', peerId: member.peerId, version: versionOfLevel(MAX_LEVEL), mayLackWrites: false, quorum })
  }

  #crash(): void {
    this.core = undefined
    this.#hasLeft = false
    if (!this.setup.isDurable) this.disk = undefined
    this.writes.length = 0
    this.held.length = 0
    this.storedWrite = 0
    this.calls = []
    this.handing = []
    this.successor = undefined
    this.toldOf = { entries: [], state: [] }
    this.machine = NOTHING
    this.snapshots.clear()
    this.wanted = undefined
    this.isStalled = false
    this.triedAt = 0
    this.called = 0
    this.drawn = 0
    this.drawnIds = 0
  }

  #tick(heard: ReadonlyMap<PeerId, number>): void {
    this.#submit({ type: 'tick', elapsed: TICK, heard })
    const state = this.core?.state
    if (state === undefined || this.calls.length + this.handing.length === 0 || state.leader === undefined) return
    if (state.now - this.triedAt >= RETRY * TICK) this.#propose()
  }

  #call(text: string): void {
    const session = `${this.setup.name}.${this.lives}.${this.births}`
    const data: CommandsData = { kind: 'commands', session, number: ++this.called, lowWater: 0, payloads: [utf8.encode(text)] }
    this.calls = [...this.calls, data]
    this.#propose()
  }

  #propose(): void {
    this.triedAt = this.core?.state.now ?? 0
    const sessions = new Set<string>()
    const proposals = [...this.#toHandOver(), ...this.calls].map((data, id): Proposal => {
      const isFirst = !sessions.has(data.session)
      sessions.add(data.session)
      return { id, data, ...(isFirst && { again: true as const }) }
    })
    this.#submit({ type: 'propose', proposals })
  }

  /** Returns the commands to resubmit, but none until this member has applied all entries of earlier terms. */
  #toHandOver(): readonly CommandsData[] {
    const state = this.core?.state
    return state === undefined || state.log.termAt(state.applied) !== state.term ? [] : this.handing
  }

  #submit(event: Event): void {
    this.#inbox.push(event)
    if (this.#inbox.length > 1) return
    for (let next = this.#inbox[0]; next !== undefined; next = this.#inbox[0]) {
      const { core } = this
      if (core !== undefined) {
        const effects = core.step(next)
        validate(core.state)
        for (const effect of effects) this.#run(effect)
        if (!this.isStalled) this.#store()
        if (this.#breach !== undefined) this.#comeBack(this.#breach)
        if (this.#hasLeft) this.#crash()
      }
      this.#inbox.shift()
    }
  }

  /** Makes all pending writes durable. */
  #store(): void {
    if (this.writes.length > 0) {
      for (const write of this.writes.splice(0)) {
        this.disk = written(this.disk as Disk, write)
        this.storedWrite = write.write
      }
      this.#submit({ type: 'stored', write: this.storedWrite })
    }
    while (this.held.length > 0 && (this.held[0] as SendEffect).after <= this.storedWrite) {
      const { to, message } = this.held.shift() as SendEffect
      this.sent.push({ to, message })
    }
  }

  #run(effect: Effect): void {
    switch (effect.type) {
      case 'persist':
        this.writes.push(effect)
        return
      case 'send':
        if (effect.after <= this.storedWrite) this.sent.push({ to: effect.to, message: effect.message })
        else this.held.push(effect)
        return
      case 'apply':
        this.#apply(effect.entries.flatMap(entriesOf))
        return this.#submit({ type: 'applied', index: effect.entries.at(-1)?.index ?? 0 })
      case 'take-snapshot': {
        const { index } = effect.snapshot
        this.snapshots.set(index, { meta: effect.snapshot, state: this.machine })
        return this.#submit({ type: 'snapshot-taken', index, root: `root of ${this.machine.texts.join(' ')}` })
      }
      case 'snapshot-settled': {
        const { index } = effect.snapshot
        for (const each of this.snapshots.keys()) if (each < index) this.snapshots.delete(each)
        const { state } = this.snapshots.get(index) as StoredSnapshot
        this.snapshots.set(index, { meta: effect.snapshot, state })
        this.disk = { ...(this.disk as Disk), snapshot: { meta: effect.snapshot, state } }
        return
      }
      case 'need-snapshot':
        this.wanted = effect.snapshot
        return
      case 'need-successor':
        this.successor = effect
        return
      case 'logs-differ':
        throw new Error(`the log of ${effect.peerId} differs at index ${effect.index}`)
      case 'stood-apart':
        throw new Error(`stood apart: ${effect.reason}`)
      case 'breach':
        if (effect.reason.includes('conflicting entry')) throw new Error(`breach: ${effect.reason}`)
        this.#breach = effect
        return
      case 'diverged':
      case 'fatal':
        throw new Error(`${effect.type}: ${this.core?.state.halted}`)
      case 'departed':
        this.#hasLeft = true
        return
      default:
    }
  }

  /** Restarts the member as a new incarnation without any state. */
  #comeBack({ next }: Breach): void {
    this.#breach = undefined
    this.disk = undefined
    this.core = undefined
    this.#inbox.length = 1
    this.#begin()
    if (next === undefined) return
    this.calls = []
    this.#submit({ type: 'adopt', lineage: next })
  }

  #apply(entries: readonly Entry[]): void {
    for (const { data } of entries) {
      if (data.kind !== 'commands') continue
      const key = keyOf(data)
      this.calls = this.calls.filter((each) => keyOf(each) !== key)
      this.#handedOver(key)
      const keys = [key, ...(data.caller === undefined ? [] : [keyOf(data.caller)])]
      const isKnown = keys.some((each) => this.machine.keys.includes(each))
      const texts = isKnown ? [] : textsOf([{ data }])
      this.machine = { texts: [...this.machine.texts, ...texts], keys: [...new Set([...this.machine.keys, ...keys])] }
    }
  }

  #handedOver(key: string): void {
    if (this.handing.length === 0) return
    this.handing = this.handing.filter((data) => keyOf(data) !== key)
    if (this.handing.length === 0) this.disk = { ...(this.disk as Disk), ended: [] }
  }

  /** Moves the member to another lineage once that lineage's snapshot has arrived, as the driver does. */
  #move({ by, snapshot }: Successor, state: MachineState): void {
    const { log, ended, lineage } = (this.core as Core).state
    if (!mayCompleteMove((this.core as Core).state, (by.line.at(-1) as Lineage).id)) return this.#submit({ type: 'successor-failed' })
    const disk = this.disk as Disk
    const entries = [...disk.entries.slice(0, Math.max(0, log.first - disk.first)), ...log.slice(log.first, ended?.last ?? log.lastIndex)]
    const legacy = unmergedCommandsOf(log.binding.line, by, entries)
    const texts = textsOf(legacy.entries)
    this.toldOf = { entries: texts, state: legacy.isComplete ? [] : this.machine.texts.filter((text) => !texts.includes(text)) }
    const known = new Set(state.keys)
    const isNative = containmentTestOf(by)
    const left = this.handing.filter((data) => !isNative(data))
    if (this.setup.replicas === undefined) this.handing = [...left, ...legacy.proposals].filter((data) => !known.has(keyOf(data)))
    this.calls = []
    const hardState = { lineage: by.line.at(-1) as Lineage, term: snapshot.term, vote: undefined, commit: snapshot.index }
    const kept = [...disk.ended, { id: (lineage as Lineage).id, entries, last: ended?.last ?? log.lastIndex }].slice(-3)
    this.births++
    this.disk = {
      hardState, incarnation: String(this.births), snapshot: { meta: snapshot, state }, first: snapshot.index + 1, entries: [],
      ended: this.handing.length === 0 ? [] : kept,
    } // prettier-ignore
    this.core = undefined
    this.#begin()
  }

  /** Resumes the resubmissions that a restart interrupted. */
  #resume(): void {
    const { log } = (this.core as Core).state
    const by = { line: log.binding.line, terms: log.termsUpTo(log.lastIndex) }
    const known = new Set(this.machine.keys)
    for (const { id, entries } of this.disk?.ended ?? []) {
      const founded = entries.flatMap(({ data }) => (data.kind === 'founding' ? [{ ...data, id: data.lineage }] : []))
      const { proposals } = unmergedCommandsOf(founded.length > 0 ? founded : [{ id }], by, entries)
      this.handing = [...this.handing, ...proposals.filter((data) => !known.has(keyOf(data)))]
    }
  }

  #fetched(state: MachineState | undefined): void {
    const { successor } = this
    if (successor !== undefined) {
      this.successor = undefined
      return state === undefined ? this.#submit({ type: 'successor-failed' }) : this.#move(successor, state)
    }
    const snapshot = this.wanted as SnapshotMeta
    this.wanted = undefined
    if (state === undefined) return this.#submit({ type: 'snapshot-failed' })
    this.machine = state
    this.snapshots.clear()
    this.snapshots.set(snapshot.index, { meta: snapshot, state })
    this.disk = installed(this.disk as Disk, { meta: snapshot, state })
    this.#submit({ type: 'snapshot-installed', snapshot })
  }
}
