import {
  canonical,
  type CanonicalValue,
  createWatch,
  decodeCanonical,
  type Endpoint,
  metricsScope,
  MosaikError,
  noMetrics,
  type PeerId,
  type StoreId,
} from '@mosaik/core'
import { type CallOptions, type Groups, type GroupStateCopy, readGroupState, type ReadStateOptions } from '@mosaik/raft'
import { storeIdOf } from '../definition.ts'
import { MemoryBudget } from '../host/memory-budget.ts'
import { latin1 } from '../logic/keys/latin1.ts'
import { LENGTHS_BYTES } from '../logic/structures/key-tree.ts'
import { FULL } from '../kinds/work-queue/machine/queue.ts'
import { unpackItems } from '../machine/packed-items.ts'
import type { Attachment } from '../host/open-handles.ts'
import type { Database } from '../types/database.ts'
import { NodeDatabase } from './database.ts'
import type { DatabaseCommand } from './machine/commands.ts'
import { DatabaseMachine } from './machine/machine.ts'
import { addressOfText, type CollectionAddress } from './machine/slots.ts'
import { type SlotHead, PART_BYTES, partOf } from './machine/snapshot.ts'
import type { CommandResponse, OpenedCollection, Question, Selection } from './questions.ts'

const UNSENT = ['ERR_NOT_SERVED', 'ERR_NOT_FOUND', 'ERR_BUSY'] as const

export interface CopiedCollection extends CollectionAddress {
  readonly id: StoreId
  /** Number of entries in the whole collection. */
  readonly size: number
  /** The selected items, as the snapshot of a standalone collection has them. See `GroupStateCopy.items`. */
  readonly items: Uint8Array
}

export interface DatabaseCopy extends Pick<GroupStateCopy, 'lineage' | 'index'> {
  /** The replicated time, ms. */
  readonly now: number
  readonly collections: readonly CopiedCollection[]
}

/** Reads and writes a database through one of its members, without joining it. The methods reject like `readGroupState`. */
export class RemoteDatabase {
  readonly #endpoint: Endpoint
  readonly #options: ReadStateOptions
  #lastWrite: Promise<unknown> = Promise.resolve()

  /** The member that takes the next write. */
  #member: PeerId
  readonly #members: () => readonly PeerId[]

  /** `members` returns the database's present members, which take the writes if `options.member` does not. */
  constructor(endpoint: Endpoint, options: ReadStateOptions, members: () => readonly PeerId[] = () => []) {
    this.#member = options.member
    this.#members = members
    this.#endpoint = endpoint
    this.#options = options
  }

  /** Returns the definitions that the member has open: all, or those of one name. */
  async opened(name?: string): Promise<readonly (OpenedCollection & Pick<CopiedCollection, 'id'>)[]> {
    const { items } = await this.#ask({ opened: name ?? null })
    const opened = decodeCanonical(items.subarray(LENGTHS_BYTES)) as unknown as OpenedCollection[]
    return opened.map((each) => ({ ...each, id: storeIdOf(each.name, each.options.version) }))
  }

  /** Copies the selected collections at one version. */
  async copy(selection: Selection): Promise<DatabaseCopy> {
    const { lineage, index, items } = await this.#ask(selection)
    const machine = new DatabaseMachine()
    const shared = machine.receiver()
    const heads: { readonly head: SlotHead; readonly start: number }[] = []
    // The items lose the numbers of their parts, and move forward in the same buffer.
    const target = Buffer.from(items.buffer, items.byteOffset, items.length)
    let end = 0
    for (const [key, value] of unpackItems(items)) {
      const part = partOf(key)
      if (part === 0) shared.add([[key, value]])
      else if (part % 2 === 1) heads.push({ head: decodeCanonical(Uint8Array.from(value)) as SlotHead, start: end })
      else {
        end = target.writeUInt32BE(value.length, target.writeUInt32BE(key.length - PART_BYTES, end))
        end += target.copy(target, end, key.byteOffset - items.byteOffset + PART_BYTES, value.byteOffset - items.byteOffset + value.length)
      }
    }
    shared.commit()
    const collections = heads.map(({ head, start }, i) => {
      const address = addressOfText(latin1(head[0]))
      return {
        ...address,
        id: storeIdOf(address.name, address.version),
        size: head[3],
        items: items.subarray(start, heads[i + 1]?.start ?? end),
      }
    })
    return { lineage, index, now: machine.time.now, collections }
  }

  /** Returns a database whose handles read a copy of the selection, which never changes, and write through the member. It has no leases. */
  async open(name: string, selection: Selection): Promise<Database> {
    const endpoint = this.#endpoint
    const copy = await this.#ask(selection)
    const join = ({ machine }: { readonly machine: DatabaseMachine }): unknown => {
      const receiver = machine.receiver()
      for (const item of unpackItems(copy.items)) receiver.add([item])
      receiver.commit()
      return this.#groupAt(copy, machine)
    }
    const memory = new MemoryBudget({ total: Infinity, heap: Infinity }, endpoint.logger, metricsScope(noMetrics), {})
    const database = new CopiedDatabase({ endpoint, join } as unknown as Groups, memory, name, {}, () => {})
    await database.ready()
    return database
  }

  /** Returns what replicas use of a group, for one that stays online at one position. */
  #groupAt({ lineage, index }: GroupStateCopy, machine: DatabaseMachine): unknown {
    const done = (): Promise<void> => Promise.resolve()
    return {
      ...{ id: this.#options.group, lineage, leader: this.#options.member, isOnline: true, isLeader: false, term: 0, quorum: 1 },
      level: machine.preferredLevel,
      position: createWatch({ term: 0, index }),
      members: createWatch([]),
      bonds: createWatch([]),
      leadership: { send: () => {} },
      when: { online: done, offline: () => new Promise(() => {}) },
      events: () => [],
      status: () => ({ members: [] }),
      query: done,
      close: done,
      execute: (command: DatabaseCommand, options?: CallOptions) => {
        const bytes = machine.codecs.command.encode(command)
        const write = this.#lastWrite.then(() => this.#execute(bytes, command, machine, options))
        this.#lastWrite = write.catch(() => {}) // the caller gets the error
        return write
      },
    }
  }

  async #execute(
    command: Uint8Array,
    { method, to }: DatabaseCommand,
    { codecs }: DatabaseMachine,
    options: CallOptions | undefined,
  ): Promise<unknown> {
    const response = await this.#send(canonical({ command }), options?.signal)
    if ('code' in response) {
      if (response.code === 'ERR_CLOSED') throw unknownOutcome(new Error('the member that took it has closed the database'))
      throw new MosaikError(response.code, response.message)
    }
    const reply = codecs.reply.decode(response.reply)
    // A handle would wait for room in the copy.
    if (method === 'add' && to?.kind === 'work-queue' && reply === FULL)
      throw new MosaikError('ERR_FULL', `the queue ${to.name} is at its capacity; start workers, or remove failed jobs`)
    return { index: response.index, reply }
  }

  /** Sends a write. It tries the next member only if the last one has certainly not run it. */
  async #send(question: Uint8Array, signal: AbortSignal | undefined): Promise<CommandResponse> {
    const { group, key } = this.#options
    const tried = new Set<PeerId>()
    const moveOn = (): boolean => {
      tried.add(this.#member)
      this.#member = this.#members().find((member) => !tried.has(member)) ?? this.#member
      return !tried.has(this.#member)
    }
    for (;;) {
      signal?.throwIfAborted()
      try {
        const asking = { member: this.#member, group, key, stale: true, question, ...(signal && { signal }) }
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

  #ask(question: Question): Promise<GroupStateCopy> {
    return readGroupState(this.#endpoint, { ...this.#options, question: canonical(question as CanonicalValue) })
  }
}

/** A copy sees no tick, so its writes wait for none. */
class CopiedDatabase extends NodeDatabase {
  protected override attach(...args: Parameters<NodeDatabase['attach']>): Attachment {
    return { ...super.attach(...args), dated: () => undefined }
  }
}

function unknownOutcome(cause: Error): MosaikError {
  return new MosaikError('ERR_UNKNOWN', `the write may or may not have been applied: ${cause.message}`, { cause })
}
