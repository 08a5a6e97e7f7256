import type { Endpoint, PeerId } from '@mosaik/core'

/** A link is busy when it has had no longer gap than this for `STALL_MS`. Its timer is set at most this often, ms. */
const BUSY_GAP_MS = 100
/** Silence after which a busy link counts as stalled, ms. */
const STALL_MS = 250
/** Time after which a heartbeat is overdue, in heartbeat intervals. */
const OVERDUE_INTERVALS = 1.1
/** Pause between the probes of a healthy host, which prove the path and measure it, ms. It grows fourfold. */
const PROOF_PAUSE_MS = { min: 250, max: 60_000 }

export interface HostWatchInit {
  readonly endpoint: Pick<Endpoint, 'clock' | 'isHostSilent'>
  readonly peerId: PeerId
  /** Returns the peer's heartbeat interval in ms, or undefined while this node would not act on a silent host. */
  readonly interval: () => number | undefined
  readonly onSilent: () => void
}

/**
 * Tells a peer whose host has vanished from one whose event loop is blocked. It probes the host at most twice in one
 * silence: when a busy link stalls, and when a heartbeat is overdue.
 */
export class HostWatch {
  readonly #init: HostWatchInit
  #heardAt = -Infinity
  #busySince = 0
  #armedAt = -Infinity
  #provenAt = -Infinity
  #proofPause = 0
  #cancel: (() => void) | undefined
  #isStopped = false

  constructor(init: HostWatchInit) {
    this.#init = init
  }

  /** Called for each message from the peer. */
  heard(): void {
    const now = this.#init.endpoint.clock.monotonic()
    if (now - this.#heardAt > BUSY_GAP_MS) this.#busySince = now
    this.#heardAt = now
    if (now - this.#armedAt < BUSY_GAP_MS || this.#isStopped) return
    this.#armedAt = now
    this.#cancel?.()
    this.#cancel = undefined
    const interval = this.#init.interval()
    if (interval === undefined) return
    const overdue = OVERDUE_INTERVALS * interval
    this.#probeAfter(now - this.#busySince >= STALL_MS && STALL_MS < overdue ? [STALL_MS, overdue] : [overdue])
    if (now - this.#provenAt >= this.#proofPause) this.#prove(now)
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel?.()
  }

  #prove(now: number): void {
    this.#provenAt = now
    this.#proofPause = Math.min(PROOF_PAUSE_MS.max, Math.max(PROOF_PAUSE_MS.min, 4 * this.#proofPause))
    void this.#init.endpoint.isHostSilent?.(this.#init.peerId)
  }

  /** Probes the host whenever the silence reaches one of these ascending times. */
  #probeAfter(silences: readonly number[]): void {
    const { clock } = this.#init.endpoint
    const [ms, heardAt] = [silences[0], this.#heardAt]
    if (ms === undefined) return
    this.#cancel = clock.after(Math.max(0, heardAt + ms - clock.monotonic()), () => {
      if (heardAt !== this.#heardAt) return this.#probeAfter(silences)
      this.#probeAfter(silences.slice(1))
      void this.#probe()
    })
  }

  async #probe(): Promise<void> {
    const { endpoint, peerId, interval, onSilent } = this.#init
    const heardAt = this.#heardAt
    if ((await endpoint.isHostSilent?.(peerId)) !== true) return
    this.#proofPause = 0 // if the peer returns, the path must be proven again
    if (heardAt === this.#heardAt && !this.#isStopped && interval() !== undefined) onSilent()
  }
}
