import type { Clock } from '../time/clock.ts'

/** A host is silent if it responds to no probe within this time plus `ROUND_TRIPS`, ms. */
const SILENT_MS = 300
const ROUND_TRIPS = 4
/** Number of probes per address in that time. With 2 % loss in each direction, all are lost once in ten million checks. */
const ATTEMPTS = 5
/** Number of checks whose round trips are kept. The shortest counts, since a busy event loop lengthens the others. */
const KEPT_TRIPS = 3

export interface HostProberInit {
  readonly clock: Clock
  /** Returns the addresses at which the host may respond, the cheapest first. It returns none once the connection has ended. */
  readonly addresses: () => readonly string[]
  /** Sends one packet to which the host responds without the peer's event loop. */
  readonly probe: (address: string, onResponse: () => void) => void
  /** Returns a number that changes whenever data arrives on the connection. */
  readonly progress: () => number
}

/**
 * Implements `Endpoint.isHostSilent` for one connection. A firewall may drop the probes, and a narrow link may queue
 * them. So missing responses count only if an earlier check had one, and no data has arrived since they stopped.
 */
export class HostProber {
  readonly #init: HostProberInit
  #trips: readonly number[] = []
  /** The connection's progress when the first check since the last response began. */
  #unansweredFrom: number | undefined

  constructor(init: HostProberInit) {
    this.#init = init
  }

  isSilent(): Promise<boolean> {
    const { clock, addresses, probe, progress } = this.#init
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const isProven = this.#trips.length > 0
    // The time is counted in steps, so that a block of this node's own event loop uses up only one of them.
    const stepMs = (SILENT_MS + (isProven ? ROUND_TRIPS * Math.min(...this.#trips) : 0)) / (ATTEMPTS + 1)
    let hasResponse = false
    let cancel: (() => void) | undefined
    const onResponse = (sentAt: number): void => {
      if (hasResponse) return
      hasResponse = true
      this.#trips = [...this.#trips, clock.monotonic() - sentAt].slice(-KEPT_TRIPS)
      this.#unansweredFrom = undefined
      cancel?.()
      resolve(false)
    }
    const step = (number: number): void => {
      const [all, now] = [addresses(), clock.monotonic()]
      if (all.length === 0) return resolve(false)
      if (number > ATTEMPTS) return resolve(isProven && this.#unansweredFrom === progress())
      cancel = clock.after(stepMs, () => step(number + 1))
      if (number < ATTEMPTS) for (const address of number === 0 ? all.slice(0, 1) : all) probe(address, () => onResponse(now))
    }
    this.#unansweredFrom ??= progress()
    step(0)
    return promise
  }
}
