import type { PeerId } from '@mosaik/core'
import type { Index } from '../../logic/types.ts'
import { unpooledCopy } from '../../wire/bytes.ts'
import { encodeSnapshotFrame, type PartName } from '../../wire/snapshot-frames.ts'
import type { DriverContext } from '../context.ts'
import type { SnapshotCounts } from '../status/metrics.ts'
import type { ChunkedState } from './chunked-state.ts'

/** Number of recently encoded chunks that are cached while several peers fetch a snapshot at the same time. */
const CACHED = 16
/**
 * Maximum number of queued requests for snapshot parts, in total and per peer. Further requests are refused, so the
 * requesting peer tries another member.
 */
const MAX_WAITING = 256
const MAX_WAITING_OF_PEER = 32
/** Maximum number of older snapshots that are kept. Beyond it, the least recently requested one is dropped. */
const MAX_OLDER = 3

/** Returns the annex of a snapshot (the extra data that merges need). The annex is encoded on the first call. */
export type LazyAnnex = () => Promise<ChunkedState>

interface Offered {
  readonly state: ChunkedState
  readonly annex: LazyAnnex | undefined
  /**
   * A function that cancels the timer after which this snapshot is no longer served. Undefined for the newest snapshot,
   * which has no such timer.
   */
  cancel: (() => void) | undefined
  /** Monotonic time of the last request, or -1 if there was none. */
  askedAt: number
}

/** Supplies parts in place of offered snapshots. */
interface PartSource {
  part(peer: PeerId, index: Index, part: number): Uint8Array | undefined
}

interface PartRequest extends PartName {
  readonly peer: PeerId
}

/**
 * Serves snapshots to other members, one part per event-loop iteration. A snapshot is served only after a majority has
 * confirmed that their own snapshots have the same root hash (the hash of the whole snapshot).
 */
export class SnapshotSender {
  readonly #context: DriverContext
  readonly #counts: SnapshotCounts
  /** The snapshots that are served, by index, oldest first. */
  readonly #offered = new Map<Index, Offered>()
  readonly #cache = new Map<string, Uint8Array>()
  readonly #waiting: PartRequest[] = []
  readonly #checkpoints: PartSource | undefined
  #isServing = false

  constructor(context: DriverContext, counts: SnapshotCounts, checkpoints?: PartSource) {
    this.#checkpoints = checkpoints
    this.#counts = counts
    this.#context = context
  }

  /** Starts serving a new snapshot. Older ones stay available for a while, so that fetches in progress can finish. */
  offer(index: Index, state: ChunkedState, annex?: LazyAnnex): void {
    this.#drop(index)
    if (this.#offered.size > MAX_OLDER) this.#drop(this.#leastWanted())
    for (const [older, { cancel }] of this.#offered) if (cancel === undefined) this.#keepOnFor(older)
    this.#offered.set(index, { state, annex, cancel: undefined, askedAt: -1 })
  }

  ask(peer: PeerId, index: Index, part: number, annexOf?: string): void {
    const request = { peer, index, part, ...(annexOf !== undefined && { annexOf }) }
    const isTooMuch = this.#waiting.length >= MAX_WAITING || this.#waitingOf(peer) >= MAX_WAITING_OF_PEER
    const offered = this.#offered.get(index)
    if (isTooMuch || (offered ?? this.#checkpoints) === undefined) return this.#refuse(request)
    this.#waiting.push(request)
    if (offered !== undefined) offered.askedAt = this.#context.env.clock.monotonic()
    if (offered?.cancel !== undefined) this.#keepOnFor(index)
    if (!this.#isServing) void this.#serve()
  }

  close(): void {
    this.#waiting.length = 0
    for (const index of this.#offered.keys()) this.#drop(index)
    this.#cache.clear()
  }

  async #serve(): Promise<void> {
    this.#isServing = true
    for (;;) {
      const request = this.#waiting.shift()
      if (request === undefined) break
      await this.#context.env.background.next()
      try {
        if (request.annexOf === undefined) this.#answer(request, this.#part(request))
        else this.#answer(request, await this.#annexPart(request))
      } catch (error) {
        this.#context.env.logger.error('part %d of the snapshot at index %d could not be encoded: %o', request.part, request.index, error)
        this.#refuse(request)
      }
    }
    this.#isServing = false
  }

  #answer(request: PartRequest, bytes: Uint8Array | undefined): void {
    const { peer, ...name } = request
    if (bytes === undefined) return this.#refuse(request)
    // A dropped response needs no handling here, since the peer's request times out.
    if (this.#context.incarnation?.sendFrame(peer, encodeSnapshotFrame({ type: 'part', ...name, bytes })) !== true) return
    this.#counts.chunksServed++
    this.#counts.bytesServed += bytes.byteLength
  }

  #part({ peer, index, part }: PartRequest): Uint8Array | undefined {
    if (this.#checkpoints !== undefined) return this.#checkpoints.part(peer, index, part)
    const state = this.#offered.get(index)?.state
    if (state === undefined || part === 0) return state?.hashes
    const name = `${index} ${part}`
    // If no other peer is waiting for a part, nobody is likely to need this chunk again. It is then not copied.
    if (this.#waiting.every((other) => other.peer === peer)) return this.#cache.get(name) ?? state.chunk(part - 1)
    const bytes = this.#cache.get(name) ?? copyOf(state.chunk(part - 1))
    if (bytes === undefined) return undefined
    this.#cache.delete(name)
    this.#cache.set(name, bytes)
    for (const oldest of this.#cache.keys()) if (this.#cache.size > CACHED) this.#cache.delete(oldest)
    return bytes
  }

  async #annexPart({ index, part, annexOf }: PartRequest): Promise<Uint8Array | undefined> {
    const offered = this.#offered.get(index)
    if (offered === undefined || offered.state.root !== annexOf) return undefined
    const annex = await offered.annex?.()
    return part === 0 ? (annex?.hashes ?? new Uint8Array()) : copyOf(annex?.chunk(part - 1))
  }

  #waitingOf(peer: PeerId): number {
    let count = 0
    for (const request of this.#waiting) if (request.peer === peer) count++
    return count
  }

  #refuse({ peer, ...name }: PartRequest): void {
    this.#context.incarnation?.sendFrame(peer, encodeSnapshotFrame({ type: 'gone', ...name }))
  }

  #keepOnFor(index: Index): void {
    const offered = this.#offered.get(index)
    if (offered === undefined) return
    offered.cancel?.()
    offered.cancel = this.#context.env.clock.after(this.#context.env.settings.sync.snapshotTtl, () => this.#drop(index))
  }

  /** Returns the log index of the least recently requested snapshot. In a tie, the oldest snapshot is chosen. */
  #leastWanted(): Index {
    const [first, ...others] = [...this.#offered]
    return others.reduce((least, each) => (each[1].askedAt < least[1].askedAt ? each : least), first as [Index, Offered])[0]
  }

  #drop(index: Index): void {
    const offered = this.#offered.get(index)
    if (offered === undefined) return
    offered.cancel?.()
    this.#offered.delete(index)
    for (const name of this.#cache.keys()) if (name.startsWith(`${index} `)) this.#cache.delete(name)
  }
}

const copyOf = (chunk: Uint8Array | undefined): Uint8Array | undefined => chunk && unpooledCopy(chunk)
