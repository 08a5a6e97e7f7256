import type { PeerId } from '@mosaik/core'
import { AnnexReceiver, type ReceivedAnnex } from '../../wire/annex.ts'
import type { DriverContext } from '../context.ts'
import { type SnapshotFetchOptions, SnapshotFetcher } from '../state/fetcher.ts'
import { SnapshotInstaller } from '../state/installer.ts'

/** Maximum number of members to ask, one after another. */
const MAX_SOURCES = 8

export interface AnnexRequest extends Pick<SnapshotFetchOptions, 'meta' | 'onVerified'> {
  /** Returns the members that may have the snapshot. */
  readonly peers: () => readonly PeerId[]
  /** Called with the annex, or with undefined if the snapshot is available without one. */
  readonly onDone: (annex: ReceivedAnnex | undefined) => void
  /** Called when no member has delivered the annex, but none has reported it as missing either. */
  readonly onGivenUp: () => void
}

/** Fetches a snapshot's annex. All parts come from one member, because no agreed root hash covers them. */
export class AnnexFetcher {
  readonly #context: DriverContext
  readonly #request: AnnexRequest
  readonly #tried = new Set<PeerId>()
  /** Whether a member has the snapshot, but no readable annex for it. */
  #isAbsent = false
  #fetch: SnapshotFetcher | undefined
  #cancel: () => void

  constructor(context: DriverContext, request: AnnexRequest) {
    this.#context = context
    this.#request = request
    this.#cancel = context.env.clock.after(0, () => this.#tryNext())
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
    const { state } = this.#context
    const { peers, onDone, onGivenUp } = this.#request
    const untried = peers().filter((each) => !this.#tried.has(each))
    const peer = untried.find((each) => each === state?.leader) ?? untried[0]
    if (peer !== undefined && this.#tried.size < MAX_SOURCES) this.#ask(peer)
    else if (this.#isAbsent) onDone(undefined)
    else onGivenUp()
  }

  #ask(peer: PeerId): void {
    const { clock, logger, settings } = this.#context.env
    const { meta, peers, onVerified, onDone } = this.#request
    this.#tried.add(peer)
    const receiver = new AnnexReceiver()
    const fail = (why: unknown, isAbsent: boolean): void => {
      logger.debug('the merge data (annex) of the snapshot at index %d could not be fetched from %s: %s', meta.index, peer, why)
      this.#isAbsent ||= isAbsent
      this.#cancel = clock.after(0, () => this.#tryNext())
    }
    this.#fetch = new SnapshotFetcher(this.#context, {
      meta,
      onVerified,
      isAnnex: true,
      needsSource: true,
      peers: () => peers().filter((each) => each === peer),
      progress: new SnapshotInstaller(
        { add: (section, items) => receiver.add(section, items), commit: () => [] },
        settings.sync.fetchBatchSize,
      ),
      onRefused: () => {},
      onDone: () => {
        const annex = receiver.annex()
        if (annex === undefined) fail('the peer has the snapshot, but no merge data (annex) for it', true)
        else onDone(annex)
      },
      onGivenUp: () => fail('the peer does not serve the requested snapshot', false),
      onError: (error) => fail(error, true),
    })
  }
}
