/** Receives the entries that continue one base, from whichever member has them. */
import { createWatch, type Endpoint, sleep, type WatchSource } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { MosaikError } from '@mosaik/node'
import { type Confirmation, type LogObstacle, type LogPosition, type LogReader, type LogUpdate, readLog } from '@mosaik/raft/internal'
import type { Base } from '../wire/base.ts'
import type { Part } from '../wire/rounds.ts'
import type { GroupAccess, Source } from './group-access.ts'

/** Timeout for a member's answer, ms. It doubles up to `max` while members fail, because an overloaded one answers late. */
const ANSWER_MS = { min: 3_000, max: 12_000 }
/** Pause after no member could continue the entries, ms. */
const RETRY_MS = 500
/** Entries that may wait for the next round, in bytes. The track then stops reading, and the member may prune what it has not sent. */
const MAX_WAITING_BYTES = 128 * 2 ** 20

const OBSTACLES: Readonly<Record<LogObstacle, string>> = {
  pruned: 'its replicas no longer have the entries that the archiver lacks, so it needs a new copy',
  differs: 'its replicas have changed to another log (lineage), so it needs a new copy',
  rejected: 'its replicas have rejected an entry, so it needs a new copy',
  conflict: 'it is in conflict; run "mosaik group" for details',
}

interface Connection {
  readonly source: Source
  readonly reader: LogReader
  readonly stop: AbortController
}

/** The request for a confirmation that is still open. */
interface Question extends PromiseWithResolvers<boolean> {
  cancelTimeout: () => void
}

export class Track implements Disposable {
  /** The name of its base. */
  readonly name: string
  /** Set once the base is complete. */
  base: Base | undefined
  /** Why its base or its earlier entries cannot be read any more. It continues until it is replaced, in case the file is put back. */
  damage: string | undefined
  /** The last confirmation of a member, with its index. */
  readonly confirmed: WatchSource<(Confirmation & LogPosition) | undefined> = createWatch(undefined)
  readonly #endpoint: Endpoint
  readonly #access: GroupAccess
  readonly #closing = new AbortController()
  /** The index after which its entries begin. */
  #start = 0
  /** The last part that has been taken. */
  #taken: Part | undefined
  #takenAt = ''
  #received: LogPosition | undefined
  #waiting: Uint8Array[] = []
  #waitingBytes = 0
  #onTaken: (() => void) | undefined
  #connection: Connection | undefined
  #question: Question | undefined
  #answerMs = ANSWER_MS.min
  #ended: LogObstacle | undefined
  #failure: string | undefined

  constructor(name: string, endpoint: Endpoint, access: GroupAccess) {
    this.name = name
    this.#endpoint = endpoint
    this.#access = access
  }

  /** Aborts when the track has ended or is closed. */
  get signal(): AbortSignal {
    return this.#closing.signal
  }

  get start(): number {
    return this.#start
  }

  /** The position and the size of the entries that have been taken. */
  get taken(): Pick<Part, 'index' | 'total'> {
    return this.#taken ?? { index: this.#start, total: 0 }
  }

  /** Whether its entries can be restored, as far as the archiver knows. */
  get isUsable(): boolean {
    return this.base !== undefined && this.damage === undefined
  }

  get hasEnded(): boolean {
    return this.#ended !== undefined
  }

  /** Why a round may have got no confirmation. */
  get problem(): string {
    if (this.#ended !== undefined) return OBSTACLES[this.#ended]
    return this.#failure ?? 'no member has confirmed its state in time'
  }

  /** Begins at a position that a member chooses, and returns that member. */
  async open(): Promise<Source> {
    const connection = await this.#connect()
    this.#start = (this.#received as LogPosition).index
    void this.#follow(connection)
    return connection.source
  }

  /** Continues after the last part that an earlier archiver has written, in the round with that `stamp`. */
  resume(base: Base, part: Part, stamp: string): void {
    this.base = base
    this.#start = base.start
    this.#taken = part
    this.#takenAt = part.idleSince ?? stamp
    this.#received = { index: part.index, hash: part.hash }
    if (part.ended === undefined) void this.#follow(undefined)
    else this.#end(part.ended)
  }

  /** Resolves with true once the track has every write that was acknowledged before this call. It does not wait for a member that is late already. */
  confirm(): Promise<boolean> {
    if (this.#connection === undefined || this.#question !== undefined) return Promise.resolve(false)
    this.#question = { ...Promise.withResolvers<boolean>(), cancelTimeout: this.#awaitAnswer(this.#connection) }
    this.#connection.reader.confirm(this.isUsable)
    return this.#question.promise
  }

  /** Returns the entries that have arrived since the last call. `onWritten` must follow. */
  take(isConfirmed: boolean): { readonly part: Part; readonly entries: readonly Uint8Array[] } {
    const { index: after, total } = this.taken
    const entries = this.#waiting
    const bytes = this.#waitingBytes
    const isIdle = bytes === 0 && !isConfirmed && this.#taken !== undefined
    const part: Part = {
      base: this.name,
      after,
      ...(this.#received as LogPosition),
      bytes,
      total: total + bytes,
      ...(isConfirmed && { isConfirmed }),
      ...(isIdle && { idleSince: this.#takenAt }),
      ...(this.#ended !== undefined && { ended: this.#ended }),
    }
    this.#taken = part
    this.#waiting = []
    this.#waitingBytes = 0
    this.#onTaken?.()
    return { part, entries }
  }

  onWritten(stamp: string): void {
    if (this.#taken?.idleSince === undefined) this.#takenAt = stamp
  }

  [Symbol.dispose](): void {
    this.#closing.abort(new MosaikError('ERR_CLOSED', this.problem))
    this.#onTaken?.()
  }

  async #follow(first: Connection | undefined): Promise<void> {
    let opened = first
    while (!this.signal.aborted) {
      try {
        await this.#receive(opened ?? (await this.#connect()))
      } catch (error) {
        this.#failure = (error as Error).message
        await sleep(this.#endpoint.clock, RETRY_MS, { signal: this.signal }).catch(() => {})
      }
      opened = undefined
    }
  }

  /** Ends the track if a member cannot continue its entries, and no other member can. */
  async #connect(): Promise<Connection> {
    let obstacle: LogObstacle | undefined
    const connection = await this.#access.fromMember(this.signal, async (source) => {
      // The archiver must not follow one side of a conflict, even if a member of it knows of none.
      if (obstacle === 'conflict') return undefined
      const answer = await this.#ask(source)
      if (typeof answer === 'object') return answer
      obstacle = answer
      return undefined
    })
    if (connection !== undefined) return connection
    if (obstacle !== 'conflict') this.#end(obstacle as LogObstacle)
    throw new MosaikError('ERR_OFFLINE', OBSTACLES[obstacle as LogObstacle])
  }

  async #ask(source: Source): Promise<Connection | LogObstacle> {
    const stop = new AbortController()
    const signal = AbortSignal.any([this.signal, stop.signal])
    const question = this.#received === undefined ? {} : { after: this.#received, start: this.#start }
    const ask = async (): Promise<Connection | LogObstacle> => {
      using unless = new DisposableStack()
      const reader = unless.use(await readLog(this.#endpoint, { ...source, signal }, question))
      const { index, hash, obstacle } = await reader.next()
      if (obstacle !== undefined) return obstacle
      signal.throwIfAborted()
      this.#received = { index, hash }
      unless.move()
      return { source, reader, stop }
    }
    return deadline(this.#endpoint.clock, this.#answerMs, ask, () => this.#late(stop))
  }

  /** Receives from one member until that fails, or cannot continue. */
  async #receive(connection: Connection): Promise<void> {
    using reader = connection.reader
    this.#connection = connection
    this.#failure = undefined
    try {
      for (let update = await reader.next(); update.obstacle === undefined; update = await reader.next()) {
        this.#add(update, connection)
        if (this.#waitingBytes >= MAX_WAITING_BYTES) await new Promise<void>((resolve) => (this.#onTaken = resolve))
      }
    } catch (error) {
      this.#failure = (error as Error).message
    }
    this.#access.demote(connection.source.member)
    this.#connection = undefined
    this.#answer(false)
  }

  #add({ index, hash, entries, confirmation }: LogUpdate, connection: Connection): void {
    this.#received = { index, hash }
    this.#waiting.push(entries)
    this.#waitingBytes += entries.length
    if (confirmation !== undefined) {
      this.#answerMs = ANSWER_MS.min
      this.confirmed.set({ ...confirmation, index, hash })
      this.#answer(true)
    } else if (this.#question !== undefined) {
      // A member that still sends a backlog is not late.
      this.#question.cancelTimeout()
      this.#question.cancelTimeout = this.#awaitAnswer(connection)
    }
  }

  #answer(isConfirmed: boolean): void {
    this.#question?.cancelTimeout()
    this.#question?.resolve(isConfirmed)
    this.#question = undefined
  }

  #awaitAnswer({ stop }: Connection): () => void {
    return this.#endpoint.clock.after(this.#answerMs, () => this.#late(stop))
  }

  /** Gives up a member that has not answered. */
  #late(stop: AbortController): Error {
    const error = new MosaikError('ERR_TIMEOUT', 'no member has answered in time; the group may have no majority')
    this.#answerMs = Math.min(2 * this.#answerMs, ANSWER_MS.max)
    stop.abort(error)
    return error
  }

  #end(obstacle: LogObstacle): void {
    this.#ended = obstacle
    this[Symbol.dispose]()
  }
}
