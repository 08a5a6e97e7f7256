import type { PeerId } from '@mosaik/core'
import type { CheckpointView } from '../../disk-machine.ts'
import type { SnapshotMeta } from '../../logic/snapshot/snapshot-meta.ts'
import type { Index } from '../../logic/types.ts'
import type { SnapshotSource } from '../../types.ts'
import { encodeHead, FAREWELL_PART, NOT_YET, sealPart, type TransferHead } from '../../wire/checkpoint.ts'
import { Chunker, type ChunkStart, singleItem } from '../../wire/chunks.ts'
import type { DriverContext } from '../context.ts'
import type { GuardedDisk } from './guarded-disk.ts'

/** Maximum number of transfers that a member serves at once. A further peer is refused, and tries again. */
const MAX_TRANSFERS = 3
/** Number of chunks by which a request may lie before or behind the newest chunk that was read. */
const REACH = 32
/** Time within which a view must open, ms. A machine may have to copy its state for that. */
const OPEN_MS = 3_600_000

export interface Checkpoint {
  readonly meta: SnapshotMeta
  readonly note: Uint8Array
}

interface Transfer {
  readonly head: TransferHead
  readonly since: number
  /** Undefined while the view is opening. */
  chunks?: ChunkReader
  cancelExpiry?: () => void
}

/** Serves this member's newest checkpoint. Each peer reads a view of its own, which is open only while it does. */
export class OutgoingTransfers {
  readonly #context: DriverContext
  readonly #machine: GuardedDisk
  readonly #newest: () => Checkpoint | undefined
  readonly #transfers = new Map<PeerId, Transfer>()

  constructor(context: DriverContext, machine: GuardedDisk, newest: () => Checkpoint | undefined) {
    this.#context = context
    this.#machine = machine
    this.#newest = newest
  }

  /** Returns a part for a peer that needs a checkpoint at `index` or later, or undefined if there is none. Throws the machine's errors. */
  part(peer: PeerId, index: Index, part: number): Uint8Array | undefined {
    const { clock, settings } = this.#context.env
    const known = this.#transfers.get(peer)
    const isUsable = known !== undefined && known.head.meta.index >= index && known.head.lineage === this.#context.state?.lineage?.id
    const isRepeated = isUsable && (known.chunks?.count ?? 0) === 0
    const transfer = part === 0 && !isRepeated ? this.#begin(peer, index) : known
    if (part === FAREWELL_PART) this.#end(peer)
    if (transfer === undefined || part === FAREWELL_PART) return undefined
    const { head, since, chunks } = transfer
    transfer.cancelExpiry?.()
    transfer.cancelExpiry = clock.after(settings.sync.snapshotTtl, () => this.#end(peer))
    if (part === 0) return sealPart('', part, encodeHead(head))
    if (chunks === undefined) return clock.monotonic() - since < OPEN_MS ? NOT_YET : undefined
    try {
      const chunk = chunks.at(part - 1)
      return chunk && sealPart(head.id, part, chunk)
    } catch (error) {
      // An iterator that has thrown would look finished to the next request.
      this.#end(peer)
      throw error
    }
  }

  close(): void {
    for (const peer of this.#transfers.keys()) this.#end(peer)
  }

  #begin(peer: PeerId, index: Index): Transfer | undefined {
    const { env, state } = this.#context
    const newest = this.#newest()
    this.#end(peer)
    if (newest === undefined || newest.meta.index < index || state?.lineage === undefined || state.halted !== undefined) return undefined
    if (this.#transfers.size >= MAX_TRANSFERS) return undefined
    const head = { id: this.#context.newId(), meta: newest.meta, lineage: state.lineage.id, term: state.term, bytes: this.#machine.bytes }
    const transfer: Transfer = { head, since: env.clock.monotonic() }
    const isCurrent = (): boolean => this.#transfers.get(peer) === transfer
    this.#transfers.set(peer, transfer)
    this.#machine
      .view()
      .then((view) =>
        isCurrent() ? (transfer.chunks = new ChunkReader(newest.note, view, env.settings.sync.fetchBatchSize)) : view.close(),
      )
      .catch((error: unknown) => {
        env.logger.error('the checkpoint at index %d cannot be sent to %s: %o', head.meta.index, peer, error)
        if (isCurrent()) this.#end(peer)
      })
    return transfer
  }

  #end(peer: PeerId): void {
    const transfer = this.#transfers.get(peer)
    this.#transfers.delete(peer)
    transfer?.cancelExpiry?.()
    try {
      transfer?.chunks?.view.close()
    } catch (error) {
      this.#context.env.logger.error('a view of the checkpoint cannot be closed: %o', error)
    }
  }
}

/** Divides a note and a view into chunks, and remembers only where the last few begin. */
class ChunkReader {
  /** Number of chunks that have been read. */
  count = 0
  readonly view: CheckpointView
  readonly #sections: readonly SnapshotSource[]
  readonly #maxItems: number
  readonly #chunker: Chunker
  readonly #starts: ChunkStart[] = []

  constructor(note: Uint8Array, view: CheckpointView, maxItems: number) {
    this.view = view
    this.#sections = [singleItem(note), { count: Number.NaN, items: (from) => view.items(from) }]
    this.#maxItems = maxItems
    this.#chunker = new Chunker(this.#sections, maxItems)
  }

  /** Returns no bytes after the last chunk, and undefined for a chunk that is out of reach. */
  at(number: number): Uint8Array | undefined {
    if (Math.abs(number - this.count) > REACH) return undefined
    if (number < this.count) return new Chunker(this.#sections, this.#maxItems, this.#starts[number % REACH]).next()?.bytes
    for (let chunk = this.#chunker.next(); chunk !== undefined; chunk = this.#chunker.next()) {
      this.#starts[this.count++ % REACH] = chunk.start
      if (this.count > number) return chunk.bytes
    }
    return new Uint8Array()
  }
}
