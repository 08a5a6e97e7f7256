import type { PeerId } from '@mosaik/core'
import { logOnly } from '@mosaik/core/internal'
import type { SnapshotMeta } from '../../logic/snapshot/snapshot-meta.ts'
import type { LineageId } from '../../logic/types.ts'
import type { GroupDescription } from '../../types.ts'
import { DAMAGED_PART, FAREWELL_PART } from '../../wire/checkpoint.ts'
import { encodeSnapshotFrame } from '../../wire/snapshot-frames.ts'
import type { DriverContext } from '../context.ts'
import { checkFit, type DiskRoom } from '../state/disk-room.ts'
import { SnapshotFetcher } from '../state/fetcher.ts'
import { type FetchCallbacks, installFailure } from '../state/state-keeper.ts'
import type { SnapshotCounts } from '../status/metrics.ts'
import type { Conversion } from './conversion.ts'
import { type Damage, isDamage } from './damage.ts'
import type { GuardedDisk } from './guarded-disk.ts'
import { IncomingTransfer } from './incoming.ts'

const DAMAGED = 'the state that %s has sent is damaged, so this member discards it, and asks another member if there is one: %s'

interface CheckpointRequest extends Omit<FetchCallbacks, 'onFetched'> {
  readonly purpose: 'catch-up' | 'move' | 'repair'
  /** The earliest checkpoint that will do. */
  readonly offered: SnapshotMeta
  readonly lineage: LineageId | undefined
  /** Called when the transfer is complete, and has passed the machine's check. */
  onFetched(transfer: IncomingTransfer): Promise<void>
}

interface Fetch {
  readonly request: CheckpointRequest
  readonly transfer: IncomingTransfer
  fetcher?: SnapshotFetcher
}

interface FetcherParts {
  readonly disk: GuardedDisk
  readonly damage: Damage
  readonly conversion: Conversion
  readonly room: DiskRoom
  readonly counts: SnapshotCounts
}

/** Fetches one checkpoint at a time into the machine's receiver, and chooses its source. */
export class CheckpointFetcher {
  readonly #context: DriverContext
  readonly #parts: FetcherParts
  /** The members whose transfers have broken off. They are asked again only when no other member has a checkpoint to send. */
  readonly #failedSources = new Set<PeerId>()
  #fetch: Fetch | undefined
  #lastSource: PeerId | undefined

  constructor(context: DriverContext, parts: FetcherParts) {
    this.#context = context
    this.#parts = parts
  }

  get purpose(): CheckpointRequest['purpose'] | undefined {
    return this.#fetch?.request.purpose
  }

  /** Undefined until a member has begun to send. */
  get progress(): GroupDescription['transfer'] {
    const { head, bytes = 0 } = this.#fetch?.transfer ?? {}
    return head && { received: bytes, total: Math.max(bytes, head.bytes) }
  }

  begin(request: CheckpointRequest, signal: AbortSignal): void {
    const { env, incarnation } = this.#context
    const { disk, room, counts } = this.#parts
    const { purpose, offered } = request
    // The core tracks its two kinds of fetch separately, and must learn that one has cancelled the other.
    if (this.purpose !== purpose) this.#fetch?.request.onGivenUp()
    this.stop()
    const onError = (error: unknown): void => {
      if (!signal.aborted) request.onError(installFailure(offered, error))
    }
    const transfer = new IncomingTransfer(request.lineage, disk.receiver(), ({ meta, term, bytes }) => {
      env.logger.info('this member fetches the checkpoint at index %d, of about %d bytes, from %s', meta.index, bytes, transfer.source)
      if (purpose === 'catch-up') incarnation?.runner.submit({ type: 'snapshot-chosen', snapshot: meta, term })
      room
        .measure()
        .then((free) => checkFit(bytes - transfer.bytes, free, this.#adviceOnRoom()))
        .catch(onError)
    })
    const fetch: Fetch = (this.#fetch = { request, transfer })
    fetch.fetcher = new SnapshotFetcher(this.#context, {
      peers: () => this.#sourcesOf(transfer, request.peers()),
      needsSource: purpose === 'move',
      hasAlternative: () => request.peers().length > 0,
      meta: offered,
      progress: transfer,
      onVerified: (bytes) => (counts.bytesFetched += bytes),
      onRefused: () => counts.partsRefused++,
      onDone: () => {
        this.#finish(fetch, signal).catch(onError)
      },
      onGivenUp: () => this.#giveUp(fetch),
      onError,
    })
  }

  /** Makes the next fetch prefer another member, which may run the same release as this one. */
  avoidLastSource(): void {
    if (this.#lastSource !== undefined) this.#failedSources.add(this.#lastSource)
  }

  answer(...response: Parameters<SnapshotFetcher['answer']>): void {
    this.#fetch?.fetcher?.answer(...response)
  }

  disconnected(peer: PeerId): void {
    this.#fetch?.fetcher?.disconnected(peer)
  }

  stop(): void {
    if (this.#fetch === undefined) return
    this.#fetch.fetcher?.stop()
    this.#tellSource(this.#fetch, FAREWELL_PART)
    this.#fetch = undefined
  }

  /** The member keeps its file until the other has arrived, which a volume that the others' deletions have not reached may not allow. */
  #adviceOnRoom(): string {
    const { bytes } = this.#parts.disk
    if (bytes === 0) return ''
    return `, beside this member's outdated state of ${bytes} bytes. Enlarge the volume, or, if the other members are serving, stop this one and move ${this.#context.env.store.location?.directory} off the volume`
  }

  #sourcesOf({ source }: IncomingTransfer, peers: readonly PeerId[]): readonly PeerId[] {
    if (source !== undefined) return peers.filter((peer) => peer === source)
    if (peers.every((peer) => this.#failedSources.has(peer))) this.#failedSources.clear()
    return peers.filter((peer) => !this.#failedSources.has(peer))
  }

  async #finish(fetch: Fetch, signal: AbortSignal): Promise<void> {
    const { env } = this.#context
    fetch.fetcher?.stop()
    try {
      await this.#parts.damage.verify('received', signal, fetch.transfer.level)
    } catch (error) {
      if (this.#fetch !== fetch) return
      if (!isDamage(error)) throw env.machine.failure('checking a received checkpoint', error)
      env.logger.warn(DAMAGED, fetch.transfer.source, logOnly(error))
      this.#tellSource(fetch, DAMAGED_PART)
      return this.#giveUp(fetch)
    }
    if (this.#fetch === fetch) await this.#parts.conversion.convert('received', signal)
    if (this.#fetch !== fetch) return
    this.stop()
    this.#failedSources.clear()
    this.#lastSource = fetch.transfer.source
    await fetch.request.onFetched(fetch.transfer)
  }

  #giveUp({ request, transfer }: Fetch): void {
    if (transfer.source === undefined) this.#failedSources.clear()
    else this.#failedSources.add(transfer.source)
    this.stop()
    request.onGivenUp()
  }

  #tellSource({ request, transfer: { source } }: Fetch, part: number): void {
    if (source !== undefined)
      this.#context.incarnation?.sendFrame(source, encodeSnapshotFrame({ type: 'ask', index: request.offered.index, part }))
  }
}
