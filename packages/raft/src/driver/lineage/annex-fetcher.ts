import { type PeerId, silentLogger } from '@mosaik/core'
import { AnnexReceiver, type ReceivedAnnex } from '../../wire/annex.ts'
import { SnapshotFetcher, type FetchInit } from '../snapshot/fetcher.ts'
import { SnapshotInstaller } from '../snapshot/installer.ts'

/** Members that are asked for one annex. */
const MAX_SOURCES = 8
/** Pause before the sources are listed again while a peer has not announced its version, ms. */
const ANNOUNCEMENT_MS = 50

export interface AnnexFetcherInit extends Pick<
  FetchInit,
  'clock' | 'logger' | 'background' | 'sync' | 'send' | 'lastPieceAt' | 'meta' | 'onVerified'
> {
  /** Members that may have the snapshot. */
  readonly peers: () => readonly PeerId[]
  /** Returns those of `peers` that may have the annex, the best first; undefined while the version of one is not known. */
  readonly annexSources: (peers: readonly PeerId[]) => readonly PeerId[] | undefined
  /** Gets undefined if the snapshot is only to be had without an annex. */
  readonly onDone: (annex: ReceivedAnnex | undefined) => void
  /** No member has delivered the annex, although the snapshot may have one. */
  readonly onGivenUp: () => void
}

/** Fetches the annex of a snapshot. No majority has agreed on its root, so all its parts come from one member. */
export class AnnexFetcher {
  readonly #init: AnnexFetcherInit
  readonly #tried = new Set<PeerId>()
  /** Whether a member has the snapshot without an annex that this member can read. */
  #isAbsent = false
  #fetch: SnapshotFetcher | undefined
  #cancel: () => void

  constructor(init: AnnexFetcherInit) {
    this.#init = init
    this.#cancel = init.clock.after(0, () => this.#tryNext())
  }

  answer(...[peer, frame]: Parameters<SnapshotFetcher['answer']>): void {
    this.#fetch?.answer(peer, frame)
  }

  disconnected(peer: PeerId): void {
    this.#fetch?.disconnected(peer)
  }

  stop(): void {
    this.#cancel()
    this.#fetch?.stop()
  }

  #tryNext(): void {
    const { clock, peers, annexSources, onDone, onGivenUp } = this.#init
    const all = peers()
    const sources = annexSources(all)
    if (sources === undefined) return void (this.#cancel = clock.after(ANNOUNCEMENT_MS, () => this.#tryNext()))
    const peer = sources.find((each) => !this.#tried.has(each))
    if (peer !== undefined && this.#tried.size < MAX_SOURCES) this.#ask(peer)
    else if (this.#isAbsent || all.length > sources.length) onDone(undefined)
    else onGivenUp()
  }

  #ask(peer: PeerId): void {
    const { clock, logger, meta, sync, peers, onDone } = this.#init
    this.#tried.add(peer)
    const receiver = new AnnexReceiver()
    const fail = (why: unknown, isAbsent: boolean): void => {
      logger.debug('the annex of the snapshot at %d was not fetched from %s: %s', meta.index, peer, why)
      this.#isAbsent ||= isAbsent
      this.#cancel = clock.after(0, () => this.#tryNext())
    }
    this.#fetch = new SnapshotFetcher({
      ...this.#init,
      logger: silentLogger,
      isAnnex: true,
      isOtherLineage: true,
      peers: () => peers().filter((each) => each === peer),
      leader: () => undefined,
      progress: {
        installer: new SnapshotInstaller({ add: (section, items) => receiver.add(section, items), commit: () => [] }, sync.fetchBatchSize),
        hashes: undefined,
      },
      onRefused: () => {},
      onDone: () => {
        const annex = receiver.annex()
        if (annex === undefined) fail('it has none', true)
        else onDone(annex)
      },
      onGivenUp: () => fail('it does not serve that snapshot', false),
      onError: (error) => fail(error, true),
    })
  }
}
