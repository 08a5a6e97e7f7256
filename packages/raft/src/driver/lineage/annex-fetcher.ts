import { silentLogger } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import { AnnexReceiver } from '../../wire/annex.ts'
import type { ReceivedAnnex } from '../../wire/annex.ts'
import { Fetch } from '../snapshot-fetch.ts'
import type { FetchInit } from '../snapshot-fetch.ts'
import { Intake } from '../snapshot-intake.ts'

/** Members that are asked for one annex. */
const MAX_SOURCES = 8
/** Pause before the sources are listed again while a peer has not announced its version, ms. */
const ANNOUNCEMENT_MS = 50

export interface AnnexFetcherInit extends Pick<
  FetchInit,
  'clock' | 'logger' | 'turns' | 'sync' | 'send' | 'lastPieceAt' | 'meta' | 'onVerified'
> {
  /** Members that may have the annex, the best first. Undefined while the version of a peer is not known. */
  readonly sources: () => readonly PeerId[] | undefined
  /** Called once, with undefined if no member has the annex. */
  readonly onDone: (annex: ReceivedAnnex | undefined) => void
}

/** Fetches the annex of a snapshot. No majority has agreed on its root, so all its parts come from one member. */
export class AnnexFetcher {
  readonly #init: AnnexFetcherInit
  readonly #tried = new Set<PeerId>()
  #fetch: Fetch | undefined
  #cancel: () => void

  constructor(init: AnnexFetcherInit) {
    this.#init = init
    this.#cancel = init.clock.after(0, () => this.#tryNext())
  }

  answer(...[peer, frame]: Parameters<Fetch['answer']>): void {
    this.#fetch?.answer(peer, frame)
  }

  stop(): void {
    this.#cancel()
    this.#fetch?.stop()
  }

  #tryNext(): void {
    const { clock, logger, meta, sync, sources, onDone } = this.#init
    const listed = sources()
    if (listed === undefined) return void (this.#cancel = clock.after(ANNOUNCEMENT_MS, () => this.#tryNext()))
    const peer = listed.find((each) => !this.#tried.has(each))
    if (peer === undefined || this.#tried.size === MAX_SOURCES) return onDone(undefined)
    this.#tried.add(peer)
    const receiver = new AnnexReceiver()
    const fail = (why: unknown): void => {
      logger.debug('the annex of the snapshot at %d was not fetched from %s: %s', meta.index, peer, why)
      this.#cancel = clock.after(0, () => this.#tryNext())
    }
    this.#fetch = new Fetch({
      ...this.#init,
      logger: silentLogger,
      isAnnex: true,
      isImpatient: true,
      peers: () => (sources()?.includes(peer) === false ? [] : [peer]),
      leader: () => undefined,
      progress: {
        intake: new Intake({ add: (section, items) => receiver.add(section, items), commit: () => [] }, sync.fetchBatchSize),
        hashes: undefined,
      },
      onRefused: () => {},
      onDone: () => onDone(receiver.annex()),
      onGivenUp: () => fail('it is not available there'),
      onError: fail,
    })
  }
}
