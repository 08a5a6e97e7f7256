import { type Codec, withoutCopies } from '@mosaik/core'
import type { ApplyContext, Coverage, SnapshotItem, SnapshotReceiver, SnapshotSource } from '@mosaik/raft'
import { elementOf } from '../../logic/values/element.ts'
import { REFUSED } from '../../machine/command-codec.ts'
import type { Method } from '../../machine/command.ts'
import { replyCodec, replyText } from '../../machine/reply.ts'
import type { Timekeeper } from '../../machine/time/timekeeper.ts'
import type { CollectionCommand, CollectionMachine, CollectionReply, MachineObserver } from '../../machine/types.ts'
import type { Displaced } from '../../types/collection.ts'
import { databaseCodec, type DatabaseCommand, databaseMethods } from './commands.ts'
import { abridgeRecord, databaseRecords, mergeDatabase } from './merge.ts'
import { databaseReceiver, databaseSource, databaseStamps } from './snapshot.ts'
import { DatabaseState } from './state.ts'

/** The level of every command of this release. */
const LEVEL = 2
const URGENT = new Set(['~renew', '~tick', '~expire', '~gate'])

/** The state machine of a database. It passes each command to the machine of its collection. */
export class DatabaseMachine implements CollectionMachine<DatabaseState> {
  readonly name = 'mosaik.database'
  readonly isDatabase = true
  readonly replyText: typeof replyText = replyText
  readonly preferredLevel: number = LEVEL
  readonly state: DatabaseState = new DatabaseState()
  readonly time: Timekeeper = this.state.time
  readonly #methods: ReadonlyMap<string, Method> = new Map(Object.entries(databaseMethods(this.state)))
  readonly codecs: { readonly command: Codec<DatabaseCommand>; readonly reply: Codec<CollectionReply> } = {
    command: withoutCopies(databaseCodec(this.state.slots, this.#methods)),
    reply: withoutCopies(replyCodec(elementOf(undefined))),
  }
  readonly merging: CollectionMachine<DatabaseState>['merging']
  #observer: MachineObserver | undefined

  constructor() {
    const { state } = this
    this.merging = {
      apply: (command, context, session, number, coverage) => this.apply(command, context, session, number, coverage),
      *restamp() {
        for (const { machine } of state.slots.existing.values()) yield* machine.merging.restamp()
      },
      stamps: () => databaseStamps(state),
      receiver: (stamps, isOwn) => this.receiver(stamps, isOwn),
      records: () => databaseRecords(state),
      abridge: (record, winner) => abridgeRecord(state, record, winner),
      merge: (records, coverages) => mergeDatabase(state, records, coverages, (displaced) => this.#replaced(displaced)),
    }
  }

  /** Number of collections. */
  get size(): number {
    return this.state.slots.existing.size
  }
  get bytes(): number {
    return this.state.memory.bytes
  }
  get heapBytes(): number {
    return this.state.memory.heapBytes
  }

  apply(command: DatabaseCommand, context: ApplyContext, session: string = '', number: number = 0, coverage?: Coverage): CollectionReply {
    const { state } = this
    const { to, method, args } = command
    state.begin(context, session, number, coverage)
    if (method === REFUSED) return { refused: String(args[0]) }
    if (to?.exists === true) return state.applyTo(to, command)
    if (to !== undefined) return to.machine.creates(command) && (state.refusalOf([to]) ?? state.applyTo(to, command))
    const reply = this.#methods.get(method)?.apply(...args) as CollectionReply
    if (reply === true) coverage?.add(session, number)
    return reply
  }

  grows(command: DatabaseCommand): boolean {
    if (command.to !== undefined) return command.to.machine.grows(command)
    return command.method === 'transaction' && (command.args[0] as readonly DatabaseCommand[]).some((part) => this.grows(part))
  }

  levelOf(): number {
    return LEVEL
  }

  isUrgent({ to, method }: DatabaseCommand): boolean {
    return to === undefined && URGENT.has(method)
  }

  reveal({ to, method, args }: DatabaseCommand): CollectionCommand & { readonly collection?: string } {
    if (to === undefined)
      return { method, args: method === 'transaction' ? (args[0] as DatabaseCommand[]).map((part) => this.reveal(part)) : args }
    try {
      return { ...(to.machine.reveal?.({ method, args }) as CollectionCommand), collection: to.name }
    } catch {
      return { method, args: [], collection: to.name } // this node's codec cannot read them
    }
  }

  resultOf(_: string, result: unknown): unknown {
    return result
  }

  observe(observer: MachineObserver | undefined): void {
    this.#observer = observer
  }

  query(): null {
    return null
  }

  source(): SnapshotSource {
    return databaseSource(this.state)
  }

  receiver(stamps?: readonly SnapshotItem[], isOwn?: boolean): SnapshotReceiver {
    this.#observer?.replacing?.()
    return databaseReceiver(this.state, () => this.#replaced(), stamps, isOwn)
  }

  #replaced(displaced?: readonly (() => Displaced)[]): void {
    this.#observer?.replaced(0, displaced)
  }
}
