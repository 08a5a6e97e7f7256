import { cbor, datumCodec, MosaikError } from '@mosaik/core'
import type { Codec } from '@mosaik/core'
import type { Coverage, MergingStateMachine, StateMerging } from '../merging.ts'
import type { ApplyContext, KeyedStateMachine, SnapshotItem, SnapshotReceiver, SnapshotSource, StateMachine } from '../types.ts'
import { COMMAND_HEADER_BYTES, MAX_COMMAND_BYTES, MAX_COMMANDS } from '../wire/entry-codec.ts'

const NO_KEY = new Uint8Array()
const GIVING_ITEMS = 'giving the items of a snapshot'
/** Members of all versions keep the same replies and states, and read logs as they were written. */
const KEPT = cbor({ compatible: true })
/** What a caller gives is checked more strictly than what every member has to encode. */
const GIVEN: Codec<unknown> = { encode: cbor().encode, decode: KEPT.decode }

/** Any user's machine: what it takes and gives is its codecs' business. */
export type AnyMachine = KeyedStateMachine<unknown, unknown, unknown, unknown> | StateMachine<unknown, unknown, unknown, unknown, unknown>

export function isKeyed(machine: AnyMachine | undefined): machine is KeyedStateMachine<unknown, unknown, unknown, unknown> {
  const { source, receiver } = (machine ?? {}) as Partial<KeyedStateMachine<unknown, unknown, unknown, unknown>>
  return typeof source === 'function' && typeof receiver === 'function'
}

function mergingOf(machine: AnyMachine): StateMerging<unknown, unknown> | undefined {
  const { merging } = machine as Partial<MergingStateMachine<unknown, unknown, unknown, unknown>>
  return typeof merging?.restamp === 'function' ? merging : undefined
}

/** A reply that is remembered: as bytes, since the machine and the caller may go on changing the object that it was. */
class KeptReply {
  readonly bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.bytes = new Uint8Array(bytes) // a view would keep the encoder's whole block for as long as the session lasts
  }
}

/** For groups that only elect. */
export function electionMachine(): AnyMachine {
  return { name: 'election', apply: () => undefined, query: () => undefined, snapshot: () => null, install: () => {} }
}

/**
 * A user's state machine behind bytes. What goes wrong on the way in (a command that does not fit its type) is the caller's error;
 * what goes wrong while commands are applied ends the group on this node, since the other members have applied them.
 */
export class MachineHost {
  /** Undefined unless the machine merges states. */
  readonly merging: StateMerging<unknown, unknown> | undefined
  readonly #machine: AnyMachine
  readonly #commands: Codec<unknown>
  readonly #queries: Codec<unknown>
  readonly #replies: Codec<unknown>
  readonly #snapshots: Codec<unknown>

  constructor(machine: AnyMachine) {
    const { command, query, reply, snapshot } = (machine.codecs ?? {}) as NonNullable<StateMachine<unknown, unknown, unknown>['codecs']>
    this.#machine = machine
    this.merging = mergingOf(machine)
    this.#commands = datumCodec(command, GIVEN)
    this.#queries = datumCodec(query, GIVEN)
    this.#replies = datumCodec(reply, KEPT)
    this.#snapshots = datumCodec(snapshot, KEPT)
  }

  get name(): string {
    return this.#machine.name
  }

  /** Throws `ERR_INVALID_DATUM`, and `ERR_TOO_LARGE` with the commands: what passes here fits into a frame, and into the log. */
  encodeCommands(commands: readonly unknown[]): Uint8Array[] {
    const { length } = commands
    if (length > MAX_COMMANDS) throw tooLarge(`${length} commands in a batch; ${MAX_COMMANDS} are allowed`, commands)
    const header = length === 1 ? 0 : COMMAND_HEADER_BYTES // many small commands are more than their bytes
    const payloads = new Array<Uint8Array>(length)
    let bytes = 0
    for (let i = 0; i < length; i++) {
      const payload = this.#commands.encode(commands[i])
      bytes += header + payload.byteLength
      if (bytes > MAX_COMMAND_BYTES) {
        const what = length === 1 ? 'the command has' : `the commands, with ${header} bytes for each, together have`
        throw tooLarge(`${what} more than ${MAX_COMMAND_BYTES} encoded bytes`, commands)
      }
      payloads[i] = payload
    }
    return payloads
  }

  decodeCommand(payload: Uint8Array): unknown {
    return this.#commands.decode(payload)
  }

  /** Answers the reply, to be kept. Throws `ERR_GROUP_FAILED`. */
  apply(payload: Uint8Array, context: ApplyContext): unknown {
    try {
      return this.#keep(this.#machine.apply(this.#commands.decode(payload), context))
    } catch (cause) {
      throw this.#failure(applying(context), cause)
    }
  }

  /** Like `apply`, for a machine that has stamps. */
  applyStamped(payload: Uint8Array, context: ApplyContext, session: string, number: number, coverage: Coverage): unknown {
    try {
      return this.#keep(this.merging?.apply(this.#commands.decode(payload), context, session, number, coverage))
    } catch (cause) {
      throw this.#failure(applying(context), cause)
    }
  }

  #keep(reply: unknown): unknown {
    return typeof reply === 'object' && reply !== null ? new KeptReply(this.#replies.encode(reply)) : reply
  }

  /** Throws what the machine throws: a query changes nothing. */
  query(query: unknown): unknown {
    this.#queries.encode(query)
    return this.#machine.query(query)
  }

  encodeReply(kept: unknown): Uint8Array {
    return kept instanceof KeptReply ? kept.bytes : this.#replies.encode(kept)
  }

  decodeReply(bytes: Uint8Array): unknown {
    return new KeptReply(bytes)
  }

  /** What the caller gets: nobody else has it. */
  openReply(kept: unknown): unknown {
    return kept instanceof KeptReply ? this.#replies.decode(kept.bytes) : kept
  }

  /**
   * The state as it is now, for later: of a machine without items its encoded value is the only one. Throws `ERR_GROUP_FAILED`, also
   * while the items are read.
   */
  source(): SnapshotSource {
    const machine = this.#machine
    const doing = 'taking a snapshot'
    return this.#guarded(doing, () =>
      isKeyed(machine) ? this.#guardedSource(machine.source()) : singleItem(new Uint8Array(this.#snapshots.encode(machine.snapshot()))),
    )
  }

  /** The state as people may want it: its value, or a view of its items. Throws `ERR_GROUP_FAILED`. */
  state(): unknown {
    const machine = this.#machine
    return this.#guarded('taking a snapshot', () => (isKeyed(machine) ? machine.source() : machine.snapshot()))
  }

  /** Builds another state aside. Throws `ERR_GROUP_FAILED`, also from the receiver. */
  receiver(stamps?: readonly SnapshotItem[]): SnapshotReceiver {
    const machine = this.#machine
    const doing = 'installing a snapshot'
    const receiver = this.#guarded(doing, () => {
      if (stamps !== undefined && this.merging !== undefined) return this.merging.receiver(stamps)
      return isKeyed(machine) ? machine.receiver() : this.#valueReceiver(machine)
    })
    return {
      add: (items) => this.#guarded(doing, () => receiver.add(items)),
      commit: () => this.#guarded(doing, () => receiver.commit()),
    }
  }

  #guardedSource(source: SnapshotSource): SnapshotSource {
    const items = (from?: Uint8Array): Iterable<SnapshotItem> => this.#guardedItems(source, from)
    const pack = source.packItems?.bind(source)
    if (pack === undefined) return { count: source.count, items }
    return { count: source.count, items, packItems: (...args) => this.#guarded(GIVING_ITEMS, () => pack(...args)) }
  }

  *#guardedItems(source: SnapshotSource, from: Uint8Array | undefined): Generator<SnapshotItem, void, undefined> {
    try {
      let given = 0
      for (const item of source.items(from)) {
        given++
        yield item
      }
      if (from === undefined && given !== source.count) throw new Error(`it has ${source.count} items and gave ${given}`)
    } catch (cause) {
      throw this.#failure(GIVING_ITEMS, cause)
    }
  }

  #valueReceiver(machine: StateMachine<unknown, unknown, unknown, unknown, unknown>): SnapshotReceiver {
    let state: unknown
    return {
      add: ([item]) => {
        state = this.#snapshots.decode((item as SnapshotItem)[1])
      },
      commit: () => machine.install(state),
    }
  }

  #guarded<T>(doing: string, work: () => T): T {
    try {
      return work()
    } catch (cause) {
      throw this.#failure(doing, cause)
    }
  }

  #failure(doing: string, cause: unknown): MosaikError {
    const message = cause instanceof Error ? cause.message : String(cause)
    return new MosaikError('ERR_GROUP_FAILED', `the state machine '${this.#machine.name}' threw while ${doing}: ${message}`, { cause })
  }
}

function applying({ index, offset }: ApplyContext): string {
  return `applying the command at index ${index}, offset ${offset}`
}

function tooLarge(what: string, commands: readonly unknown[]): MosaikError {
  return new MosaikError('ERR_TOO_LARGE', `${what}; split them`, { commands })
}

function singleItem(value: Uint8Array): SnapshotSource {
  return { count: 1, items: (from = NO_KEY) => (from.length === 0 ? [[NO_KEY, value]] : []) }
}
