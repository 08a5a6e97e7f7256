import { type Logger, type PeerId, silentLogger } from '@mosaik/core'
import { logOnly } from '@mosaik/core/internal'
import type { SnapshotMeta } from '../../logic/snapshot/snapshot-meta.ts'
import { encodeSnapshotFrame, type SnapshotFrame } from '../../wire/snapshot-frames.ts'
import type { DriverContext } from '../context.ts'

/**
 * Maximum number of outstanding requests for snapshot parts, across all peers. The actual limit (the window) adapts
 * below this value. It halves after a timeout, and grows by one whenever a whole window of parts has arrived in time.
 */
const WINDOW = 8
/**
 * Maximum number of snapshot parts by which fetching may run ahead of installing. Parts can arrive in any order, but
 * are installed in order.
 */
const MAX_AHEAD = 16
/** Delay before the fetcher tries again when there is no member to fetch the snapshot from, ms. */
const NO_SOURCE_RETRY_MS = 200
/**
 * Time for installing items in one event-loop iteration, ms. A chunk normally fits, but the first ones take ten times as
 * long, because V8 has not optimized the code yet.
 */
const INSTALL_MS = 8

/** The content of a verified part, or why there is none. */
export type Verdict = Uint8Array | 'damaged' | 'gone' | 'not yet'

/** Verifies and installs the parts of a snapshot. Part 0 describes the others, which are its chunks. */
export interface FetchProgress {
  /** Number of chunks. It is undefined until part 0 is verified, and infinite while the end is unknown. */
  readonly total: number | undefined
  /** Number of chunks added or staged so far. */
  readonly count: number
  /** Whether the latest chunk needs another `step`. */
  readonly hasStaged: boolean
  verify(part: number, bytes: Uint8Array, peer: PeerId): Verdict
  /** Reads the next chunk, whose items `step` then adds. The previous chunk must be finished. Throws `ERR_PROTOCOL`. */
  stage(chunk: Uint8Array): void
  /** Adds some of the staged items. Throws `ERR_PROTOCOL` and the machine's errors. */
  step(): void
}

export interface SnapshotFetchOptions {
  /** Returns the members that may have the snapshot. */
  readonly peers: () => readonly PeerId[]
  /** Whether to give up as soon as `peers` returns no member, instead of waiting for one to appear. */
  readonly needsSource: boolean
  /** Whether a new fetch could use other members. This one then waits only `fetchTimeout` for one of `peers` to appear. */
  readonly hasAlternative?: () => boolean
  readonly meta: SnapshotMeta
  /**
   * Whether to fetch the snapshot's annex instead of its state. Default false. The annex is extra data that is needed
   * to merge the state with another lineage's state.
   *
   * A fetch begins with the list of all chunk hashes. For the state, that list is verified against a root hash that the
   * group has agreed on. The annex has no agreed hash, so its list cannot be verified.
   */
  readonly isAnnex?: boolean
  readonly progress: FetchProgress
  readonly onVerified: (bytes: number) => void
  /** Called when a part from `peer` fails verification. */
  readonly onRefused: (peer: PeerId) => void
  readonly onDone: () => void
  /** Called when the fetcher gives up, because it could not get the snapshot from any member. */
  readonly onGivenUp: () => void
  /** Called when a verified chunk cannot be installed. */
  readonly onError: (error: unknown) => void
}

interface Asked {
  readonly peer: PeerId
  readonly cancel: () => void
}

/**
 * Fetches one snapshot from several members in parallel. It verifies each chunk, installs the chunks in order, and
 * replaces sources that fail.
 */
export class SnapshotFetcher {
  readonly #context: DriverContext
  readonly #request: SnapshotFetchOptions
  readonly #logger: Logger
  readonly #sources: SnapshotSources
  readonly #asked = new Map<number, Asked>()
  /** For each snapshot part, the peers that did not deliver it in time. A late response from them is still accepted. */
  readonly #late = new Map<number, Set<PeerId>>()
  /** Verified chunks that wait for earlier chunks to be installed. */
  readonly #ready = new Map<number, Uint8Array>()
  #window = WINDOW
  /** The time since which there has been no source, but an alternative. */
  #strandedAt: number | undefined
  #isAdding = false
  #isOver = false
  #cancelWait: () => void = () => {}
  #cancelIdleTimeout: () => void = () => {}

  constructor(context: DriverContext, request: SnapshotFetchOptions) {
    const isAnnex = request.isAnnex === true
    this.#context = context
    this.#request = request
    // Log nothing when fetching an annex (a snapshot's merge data), since `AnnexFetcher` logs those failures itself.
    this.#logger = isAnnex ? silentLogger : context.env.logger
    this.#sources = new SnapshotSources(request.peers, () => (isAnnex ? undefined : context.view.leader.value))
    this.#resetIdleTimeout()
    this.#advance()
  }

  answer(peer: PeerId, frame: Extract<SnapshotFrame, { type: 'part' | 'gone' }>): void {
    const { part } = frame
    if (this.#isOver || frame.index !== this.#request.meta.index) return
    const asked = this.#asked.get(part)
    const isAwaited = asked?.peer === peer
    if (!isAwaited && (frame.type === 'gone' || this.#late.get(part)?.delete(peer) !== true)) return
    if (isAwaited) {
      asked.cancel()
      this.#asked.delete(part)
    }
    const verdict = frame.type === 'gone' ? 'gone' : this.#request.progress.verify(part, frame.bytes, peer)
    if (verdict === 'gone') return this.#failed(peer, part, 'does not have that part of the snapshot', true)
    if (verdict === 'not yet') {
      this.#resetIdleTimeout()
      return this.#failed(peer, part, 'is still preparing the snapshot', false)
    }
    if (verdict === 'damaged') {
      this.#request.onRefused(peer)
      this.#logger.warn('a part of the snapshot at index %d from %s does not match its hash, and is requested again', frame.index, peer)
      return this.#failed(peer, part, 'sent a snapshot part that does not match its hash', false)
    }
    this.#sources.answered(peer)
    this.#request.onVerified(verdict.byteLength)
    this.#take(part, verdict)
  }

  /**
   * Called when the bond with `peer` has closed. Its outstanding requests for snapshot parts go to other members at
   * once, without waiting for a timeout.
   */
  disconnected(peer: PeerId): void {
    const lost = [...this.#asked].filter(([, asked]) => asked.peer === peer)
    for (const [part, { cancel }] of lost) {
      cancel()
      this.#asked.delete(part)
      this.#sources.failed(peer, this.#context.env.clock.monotonic(), false)
    }
    if (lost.length > 0) this.#ask()
  }

  stop(): void {
    this.#isOver = true
    this.#cancelWait()
    this.#cancelIdleTimeout()
    for (const { cancel } of this.#asked.values()) cancel()
    this.#asked.clear()
    this.#ready.clear()
  }

  #take(part: number, bytes: Uint8Array): void {
    const { progress } = this.#request
    const other = this.#asked.get(part)
    if (other !== undefined) {
      // The part arrived late, and has meanwhile been requested from another peer. Cancel the timeout of that second
      // request.
      other.cancel()
      this.#asked.delete(part)
      this.#sources.answered(other.peer)
    }
    this.#late.delete(part)
    if (other === undefined) this.#window = Math.min(WINDOW, this.#window + 1 / this.#window)
    this.#resetIdleTimeout()
    if (part > progress.count) this.#ready.set(part, bytes)
    this.#advance()
  }

  #advance(): void {
    this.#ask()
    if (!this.#isAdding && !this.#isOver && this.#request.progress.total !== undefined) void this.#add()
  }

  /** Installs the chunks that are ready, in order and at most one per event-loop iteration. */
  async #add(): Promise<void> {
    const { background, clock } = this.#context.env
    const { progress: installer, onDone, onError } = this.#request
    this.#isAdding = true
    try {
      while (installer.hasStaged || installer.count < (installer.total as number)) {
        const next = installer.count + 1
        if (!installer.hasStaged && !this.#ready.has(next)) return
        await background.next()
        if (this.#isOver) return
        const until = clock.monotonic() + INSTALL_MS
        if (!installer.hasStaged) {
          installer.stage(this.#ready.get(next) as Uint8Array)
          this.#ready.delete(next)
        }
        while (installer.hasStaged && clock.monotonic() < until) installer.step()
        this.#ask()
      }
      this.stop()
      onDone()
    } catch (error) {
      this.stop()
      onError(error)
    } finally {
      this.#isAdding = false
    }
  }

  #ask(): void {
    const { clock } = this.#context.env
    const { meta, isAnnex } = this.#request
    this.#cancelWait()
    for (let part = this.#nextPart(); part !== undefined && !this.#isOver; part = this.#nextPart()) {
      const peer = this.#sources.pick(clock.monotonic())
      if (peer === undefined) return this.#wait()
      this.#strandedAt = undefined
      this.#expect(part, peer)
      // Ignore whether `sendFrame` has dropped the request. A dropped request times out, and is then repeated.
      this.#context.incarnation?.sendFrame(
        peer,
        encodeSnapshotFrame({ type: 'ask', index: meta.index, part, ...(isAnnex === true && { annexOf: meta.root }) }),
      )
    }
  }

  /**
   * Starts the timeout for a snapshot part that was requested from `peer`. When it expires, the part can be requested
   * from another peer.
   *
   * The timeout is extended instead if both of these hold:
   * - Bytes from `peer` are still arriving. The link is then merely slow, and a repeated request would only put a
   *   second copy of the part on it.
   * - Fewer than `WINDOW` later chunks have arrived and are waiting for this part.
   */
  #expect(part: number, peer: PeerId): void {
    const { clock, settings } = this.#context.env
    const { sync } = settings
    const since = clock.monotonic()
    const cancel = clock.after(sync.fetchTimeout, () => {
      if ((this.#context.incarnation?.membership.lastPieceAt(peer) ?? since) > since && this.#ready.size < WINDOW) {
        this.#resetIdleTimeout()
        return this.#expect(part, peer)
      }
      this.#asked.delete(part)
      this.#window = Math.max(1, this.#window / 2)
      this.#late.getOrInsertComputed(part, () => new Set()).add(peer)
      this.#failed(peer, part, `has not answered for ${sync.fetchTimeout} ms`, false)
    })
    this.#asked.set(part, { peer, cancel })
  }

  /**
   * Returns the first snapshot part that has been neither received nor requested. Returns undefined if there is none,
   * or if too many requests are outstanding.
   */
  #nextPart(): number | undefined {
    const { total, count } = this.#request.progress
    if (this.#asked.size + 1 > this.#window) return undefined
    if (total === undefined) return this.#asked.has(0) ? undefined : 0
    const end = Math.min(total, count + MAX_AHEAD)
    for (let part = count + 1; part <= end; part++) if (!this.#asked.has(part) && !this.#ready.has(part)) return part
    return undefined
  }

  /**
   * Schedules another attempt, because no member can be asked right now. Either none is connected, or all are backing
   * off after failures.
   */
  #wait(): void {
    const { clock, settings } = this.#context.env
    const { needsSource, peers, hasAlternative } = this.#request
    if (needsSource && peers().length === 0) return this.#giveUp('no member that has the snapshot is connected any more')
    if (peers().length > 0 || hasAlternative?.() !== true) this.#strandedAt = undefined
    else if (clock.monotonic() - (this.#strandedAt ??= clock.monotonic()) >= settings.sync.fetchTimeout)
      return this.#giveUp(`its source has been disconnected for ${settings.sync.fetchTimeout} ms`)
    const rest = (this.#sources.nextAt() ?? clock.monotonic() + NO_SOURCE_RETRY_MS) - clock.monotonic()
    this.#cancelWait = clock.after(Math.max(1, rest), () => this.#ask())
  }

  #failed(peer: PeerId, part: number, why: string, isGone: boolean): void {
    const { clock } = this.#context.env
    const { meta } = this.#request
    this.#logger.debug('fetching part %d of the snapshot at index %d failed: peer %s %s', part, meta.index, peer, why)
    this.#sources.failed(peer, clock.monotonic(), isGone)
    if (this.#sources.areAllGone) return this.#giveUp('none of the members has the snapshot')
    this.#ask()
  }

  /** Restarts the timeout after which a fetch without progress is abandoned. */
  #resetIdleTimeout(): void {
    const { clock, settings } = this.#context.env
    const { sync } = settings
    this.#cancelIdleTimeout()
    this.#cancelIdleTimeout = clock.after(sync.snapshotRequestTimeout, () =>
      this.#giveUp(`no part of the snapshot has arrived for ${sync.snapshotRequestTimeout} ms`),
    )
  }

  #giveUp(why: string): void {
    const { meta, progress, onGivenUp } = this.#request
    this.stop()
    this.#logger.warn('the snapshot at index %d could not be fetched (%d chunks received): %s', meta.index, progress.count, logOnly(why))
    onGivenUp()
  }
}

const MIN_BACKOFF_MS = 200
const MAX_BACKOFF_MS = 5_000

interface Source {
  /** Number of outstanding requests to this source. */
  asked: number
  /** Number of consecutive failures. */
  failures: number
  retryAt: number
  /** Whether the source's last response was that it lacks the snapshot. */
  isGone: boolean
}

/**
 * Chooses the member from which to request a part of a snapshot. After a failed request, that member is skipped for an
 * exponentially growing time. The leader is asked only if no other member is available.
 */
class SnapshotSources {
  readonly #peers: () => readonly PeerId[]
  readonly #leader: () => PeerId | undefined
  readonly #sources = new Map<PeerId, Source>()
  #rotation = 0

  constructor(peers: () => readonly PeerId[], leader: () => PeerId | undefined) {
    this.#peers = peers
    this.#leader = leader
  }

  /**
   * Picks the member to ask next, and counts one more request for it. The member with the fewest outstanding requests
   * wins; ties are resolved round-robin.
   */
  pick(now: number): PeerId | undefined {
    const ready = this.#peers().filter((peer) => this.#of(peer).retryAt <= now)
    const leader = this.#leader()
    const others = ready.filter((peer) => peer !== leader)
    const from = others.length > 0 ? others : ready
    if (from.length === 0) return undefined
    this.#rotation++
    let best = from[this.#rotation % from.length] as PeerId
    for (const peer of from) if (this.#of(peer).asked < this.#of(best).asked) best = peer
    this.#of(best).asked++
    return best
  }

  /**
   * Returns the earliest time at which a peer that serves the snapshot may be asked again, or undefined if there is no
   * such peer.
   */
  nextAt(): number | undefined {
    const rests = this.#peers().map((peer) => this.#of(peer).retryAt)
    return rests.length === 0 ? undefined : Math.min(...rests)
  }

  /** Whether every source has responded that it lacks the snapshot. */
  get areAllGone(): boolean {
    const peers = this.#peers()
    return peers.length > 0 && peers.every((peer) => this.#of(peer).isGone)
  }

  answered(peer: PeerId): void {
    const source = this.#of(peer)
    source.asked = Math.max(0, source.asked - 1)
    source.failures = 0
    source.isGone = false
  }

  failed(peer: PeerId, now: number, isGone: boolean): void {
    const source = this.#of(peer)
    source.asked = Math.max(0, source.asked - 1)
    source.isGone = isGone
    // If the source is already backing off, this request was sent before the backoff began. Do not count it as another
    // failure.
    if (source.retryAt > now) return
    source.retryAt = now + Math.min(MAX_BACKOFF_MS, MIN_BACKOFF_MS * 2 ** source.failures)
    source.failures++
  }

  #of(peer: PeerId): Source {
    return this.#sources.getOrInsertComputed(peer, () => ({ asked: 0, failures: 0, retryAt: 0, isGone: false }))
  }
}
