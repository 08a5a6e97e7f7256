import {
  canonical,
  createWatch,
  decodeCanonical,
  type Endpoint,
  type GroupId,
  MosaikError,
  type PeerId,
  type WatchSource,
} from '@mosaik/core'
import { type CallOptions, type GroupStateCopy, type LineageId, readGroupState, type ReadStateOptions } from '@mosaik/raft'
import type { CollectionLog, Execution } from '../host/log.ts'
import { FULL } from '../kinds/work-queue/machine/queue.ts'
import { LENGTHS_BYTES } from '../logic/structures/key-tree.ts'
import { unpackItems } from '../machine/packed-items.ts'
import type { Version } from '../types/collection.ts'
import type { DatabaseCommand } from './machine/commands.ts'
import type { DatabaseMachine } from './machine/machine.ts'
import type { CommandResponse } from './questions.ts'

/** The errors after which a member has certainly not run a command. */
const UNSENT = ['ERR_NOT_SERVED', 'ERR_NOT_FOUND', 'ERR_BUSY'] as const

/** The log of a node outside the group. It stays at the position of one copy, and sends commands through a member, one at a time. */
export class RemoteLog implements CollectionLog {
  readonly id: GroupId
  readonly group = undefined
  readonly lineage: LineageId | undefined
  readonly term = 0
  readonly level: number
  readonly applied: number
  readonly committed: number
  /** The member that takes the next command. It need not lead. */
  leader: PeerId
  readonly isOnline = true
  readonly isCaughtUp = true
  readonly missing = undefined
  readonly wakeups: WatchSource<number> = createWatch(0)
  readonly #endpoint: Endpoint
  readonly #options: ReadStateOptions
  readonly #members: () => readonly PeerId[]
  readonly #codecs: DatabaseMachine['codecs']
  #lastWrite: Promise<unknown> = Promise.resolve()

  /** Loads `copy` into `machine`. `members` returns the members that take commands if `options.member` does not. */
  constructor(
    endpoint: Endpoint,
    options: ReadStateOptions,
    members: () => readonly PeerId[],
    copy: GroupStateCopy,
    machine: DatabaseMachine,
  ) {
    this.id = options.group
    this.lineage = copy.lineage
    this.level = machine.preferredLevel
    this.applied = this.committed = copy.index
    this.leader = options.member
    this.#endpoint = endpoint
    this.#options = options
    this.#members = members
    this.#codecs = machine.codecs
    const receiver = machine.receiver()
    for (const item of unpackItems(copy.items)) receiver.add([item])
    receiver.commit()
  }

  compare({ lineage, index }: Version): 'reached' | 'never' {
    return index === 0 || (lineage === this.lineage && index <= this.applied) ? 'reached' : 'never'
  }

  execute(command: DatabaseCommand, options?: CallOptions): Execution {
    const bytes = this.#codecs.command.encode(command)
    const write = this.#lastWrite.then(() => this.#execute(bytes, command, options))
    this.#lastWrite = write.catch(() => {}) // the caller gets the error
    return write
  }

  /** The copy was made by a strong read. */
  read(): Promise<void> {
    return Promise.resolve()
  }

  close(): Promise<void> {
    return Promise.resolve()
  }

  async #execute(command: Uint8Array, { method, to }: DatabaseCommand, options: CallOptions | undefined): Execution {
    const response = await this.#send(canonical({ command }), options?.signal)
    if ('code' in response) {
      if (response.code === 'ERR_CLOSED') throw unknownOutcome(new Error('the member that took it has closed the database'))
      throw new MosaikError(response.code, response.message)
    }
    const reply = this.#codecs.reply.decode(response.reply)
    // Given this reply, the handle would wait for room in its local copy, which never changes.
    if (method === 'add' && to?.kind === 'work-queue' && reply === FULL)
      throw new MosaikError('ERR_FULL', `the queue ${to.name} is at its capacity; start workers, or remove failed jobs`)
    return { index: response.index, reply }
  }

  /** Sends a write. It tries the next member only if the last one has certainly not run it. */
  async #send(question: Uint8Array, signal: AbortSignal | undefined): Promise<CommandResponse> {
    const { group, key } = this.#options
    const tried = new Set<PeerId>()
    const moveOn = (): boolean => {
      tried.add(this.leader)
      this.leader = this.#members().find((member) => !tried.has(member)) ?? this.leader
      return !tried.has(this.leader)
    }
    for (;;) {
      signal?.throwIfAborted()
      try {
        const asking = { member: this.leader, group, key, stale: true, question, ...(signal && { signal }) }
        const { items } = await readGroupState(this.#endpoint, asking)
        const response = decodeCanonical(items.subarray(LENGTHS_BYTES)) as CommandResponse
        if (!('code' in response) || response.code !== 'ERR_OFFLINE' || !moveOn()) return response
      } catch (cause) {
        signal?.throwIfAborted()
        if (!UNSENT.some((code) => MosaikError.is(cause, code))) throw unknownOutcome(cause as Error)
        if (!moveOn()) throw cause
      }
    }
  }
}

function unknownOutcome(cause: Error): MosaikError {
  return new MosaikError('ERR_UNKNOWN', `the write may or may not have been applied: ${cause.message}`, { cause })
}
