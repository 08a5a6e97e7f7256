/** Cores that start from a described log, and exchange only the messages that a test hands over. */
import { type PeerId, seededPrng, uniqueId } from '@mosaik/core'
import { type Core, createCore } from '../../src/logic/core.ts'
import type { Effect } from '../../src/logic/effects.ts'
import { type Entry, type EntryData, lastIndexOf } from '../../src/logic/entry.ts'
import type { Event } from '../../src/logic/events.ts'
import { MAX_LEVEL, versionOfLevel } from '../../src/logic/level.ts'
import type { Lineage } from '../../src/logic/lineage/lineage.ts'
import { forcedLineageId } from '../../src/logic/lineage/origin.ts'
import type { Holdings } from '../../src/logic/lineage/state.ts'
import { Log } from '../../src/logic/log.ts'
import type { HelloMessage, Message } from '../../src/logic/messages.ts'
import type { CoreOptions } from '../../src/logic/options.ts'
import type { SnapshotMeta } from '../../src/logic/snapshot/snapshot-meta.ts'
import { metaOf } from '../../src/logic/snapshot/snapshot.ts'
import type { State } from '../../src/logic/state.ts'
import type { LineageId } from '../../src/logic/types.ts'
import { commandOf, optionsOf } from './cluster-parts.ts'
import { TIMING } from './cluster.ts'

/** A log under construction. Each method returns a new one. */
export class History {
  readonly lineage: Lineage
  readonly snapshot: SnapshotMeta | undefined
  readonly entries: readonly Entry[]
  readonly log: Log = new Log()

  constructor(lineage: Lineage, snapshot: SnapshotMeta | undefined, entries: readonly Entry[]) {
    this.lineage = lineage
    this.snapshot = snapshot
    this.entries = entries
    if (snapshot !== undefined) this.log.reset(snapshot)
    for (const entry of entries) this.log.append(entry)
  }

  /** Begins a lineage. Each letter of `voters` names a voter, which is on disk if the letter is a capital. */
  static founded(name: string, voters: string): History {
    return new History({ id: uniqueId(name) }, undefined, []).#founding(voters)
  }

  /** Begins a lineage after a backup at index 1, which counts as one command. */
  static restored(name: string, voters: string, origin: LineageId): History {
    const base = { index: 1, term: 1, hash: 0, commands: 1, configuration: { voters: [] }, configurationIndex: 0 }
    const snapshot = { ...base, lineage: { id: origin }, root: 'root', meets: [], terms: [{ term: 1, index: 1 }] }
    return new History({ id: uniqueId(name), shared: 1 }, snapshot, []).#founding(voters)
  }

  get id(): LineageId {
    return this.lineage.id
  }

  with(data: EntryData, term: number = this.log.lastTerm): History {
    return new History(this.lineage, this.snapshot, [...this.entries, { index: this.log.lastIndex + 1, term, data }])
  }

  commands(count: number): History {
    return count === 0 ? this : this.with(commandOf(`${this.id} ${this.log.lastTerm} ${this.log.lastIndex}`)).commands(count - 1)
  }

  /** Appends the first entries of `count` new leaders. */
  elections(count: number): History {
    return count === 0 ? this : this.with({ kind: 'no-op' }, this.log.lastTerm + 1).elections(count - 1)
  }

  /** Replaces all entries with a snapshot, which remembers only the last `terms` terms. */
  pruned(terms = Infinity): History {
    const { lineage, log } = this
    const snapshot = metaOf({ lineage, log } as State, log.lastIndex, 'root')
    return new History(lineage, { ...snapshot, terms: log.termsUpTo(log.lastIndex).slice(-terms) }, [])
  }

  /** Begins a child, whose founder knows the entries up to `shared` to be committed. */
  forked(name: string, voters: string, { shared = this.log.lastIndex, isForced = false }: Fork = {}): History {
    const { last } = this.log
    const id = isForced ? forcedLineageId(uniqueId(name), this.log.commandsUpTo(last.index)) : uniqueId(name)
    return new History({ id, parent: this.id, fork: last, shared }, this.snapshot, this.entries).#founding(voters)
  }

  /** Returns this log as that of a member of `other`, which has not received the later entries yet. */
  within(other: History): History {
    return new History(other.lineage, this.snapshot, this.entries)
  }

  #founding(names: string): History {
    const { id, ...origin } = this.lineage
    const voters = names.split('').map((name) => ({ peerId: name as PeerId, incarnation: '1', durable: name === name.toUpperCase() }))
    const founder = { peerId: names[0] as PeerId, incarnation: '1' }
    return this.with({ kind: 'founding', lineage: id, founder, configuration: { voters }, ...origin }, this.log.lastTerm + 1)
  }
}

interface Fork {
  readonly shared?: number
  readonly isForced?: boolean
}

export interface Setup extends Partial<CoreOptions> {
  /** Commit index. Default: the last index. */
  readonly commit?: number
  readonly holdings?: Partial<Holdings>
}

/** A member whose machine can hand over no commands. It is on disk if its name is a capital, and has `replicas: 1` by default. */
export class LoneMember {
  readonly effects: Effect[] = []
  /** Whether no write becomes durable. */
  isStalled = false
  readonly #core: Core

  constructor(name: string, { lineage, snapshot, entries, log }: History, { commit = log.lastIndex, holdings, ...more }: Setup = {}) {
    const me = { peerId: name as PeerId, incarnation: '1' }
    const options = { ...optionsOf(me, { durable: name === name.toUpperCase() }, TIMING), replicas: 1, ...more }
    const hardState = { lineage, term: log.lastTerm, vote: undefined, commit }
    this.#core = createCore(options, seededPrng(name), { hardState, snapshot, entries: [...entries] })
    const discards = { mergesStates: false, hasStamps: false, resubmits: false, isClosing: false, first: 1 }
    this.step({ type: 'holdings', holdings: { ...discards, ...holdings } })
    this.tick(0)
  }

  get state(): State {
    return this.#core.state as State
  }

  /** Passes an event to the core, and completes its writes, applications and snapshots at once. */
  step(event: Event): void {
    const effects = this.#core.step(event)
    this.effects.push(...effects)
    for (const effect of effects) {
      if (effect.type === 'persist' && !this.isStalled) this.step({ type: 'stored', write: effect.write })
      if (effect.type === 'apply') this.step({ type: 'applied', index: lastIndexOf(effect.entries.at(-1) as Entry) })
      if (effect.type === 'take-snapshot') this.step({ type: 'snapshot-taken', index: effect.snapshot.index, root: 'root' })
    }
  }

  tick(ms: number): void {
    this.step({ type: 'tick', elapsed: 0 })
    for (let passed = 0; passed < ms; passed += TIMING.heartbeatInterval) this.step({ type: 'tick', elapsed: TIMING.heartbeatInterval })
  }

  /** Returns the last message of a type that this member has sent to `to`. */
  sent<T extends Message['type']>(type: T, to: LoneMember): Extract<Message, { type: T }> | undefined {
    const { peerId } = to.state.options.me
    const messages = this.effects.flatMap((effect) => (effect.type === 'send' && effect.to === peerId ? effect.message : []))
    return messages.findLast((message): message is Extract<Message, { type: T }> => message.type === type)
  }

  receive(from: LoneMember, message: Message | undefined): void {
    if (message === undefined) throw new Error(`${from.state.options.me.peerId} has not sent that message`)
    this.step({ type: 'message', from: from.state.options.me.peerId, message })
  }

  /** Receives the latest `hello` of `peer`, with `changes`. The two bond first if they have not. */
  hears(peer: LoneMember, changes: Partial<HelloMessage> = {}): this {
    this.#bond(peer)
    peer.#bond(this)
    this.receive(peer, { ...(peer.sent('hello', this) as Extract<Message, { type: 'hello' }>), ...changes })
    return this
  }

  #bond(peer: LoneMember): void {
    const member = peer.state.options.me
    if (this.state.peers.has(member.peerId)) return
    this.step({ type: 'bond-up', member })
    this.step({ type: 'peer-status', peerId: member.peerId, version: versionOfLevel(MAX_LEVEL), mayLackWrites: false })
  }
}
