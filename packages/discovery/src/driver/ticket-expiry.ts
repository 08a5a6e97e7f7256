import { shortId, type UniqueId } from '@mosaik/core'
import { metricsScope, mostUrgentPeriod, statedPeriod, type TicketPeriod, withoutContext } from '@mosaik/core/internal'
import type { Discovery } from '../types.ts'

/** Time between two updates of the gauges, in ms. */
const SAMPLE_MS = 5000

/** Tracks when this node's tickets expire, for its report and its metrics. */
export class TicketExpiry {
  readonly #discovery: Discovery
  /** The periods that `keepTicket` and `attest` have given to their tickets. */
  readonly #noted = new Map<UniqueId, TicketPeriod>()
  #stop: (() => void) | undefined
  #urgent: TicketPeriod | undefined

  constructor(discovery: Discovery) {
    this.#discovery = discovery
  }

  get urgent(): TicketPeriod | undefined {
    return this.#urgent
  }

  note(id: UniqueId, period: TicketPeriod): void {
    this.#noted.set(id, period)
    this.update()
  }

  /** Reads the entry's tickets. The gauges and their timer exist only while one of them has a known expiry. */
  update(): void {
    const { tickets, startedAt } = this.#discovery.me
    const { clock, metrics, networkId } = this.#discovery.endpoint
    for (const id of this.#noted.keys()) if (!tickets.some((ticket) => ticket.id === id)) this.#noted.delete(id)
    this.close()
    this.#urgent = mostUrgentPeriod(tickets, (ticket) => this.#noted.get(ticket.id) ?? statedPeriod(ticket, startedAt), clock.now())
    if (this.#urgent === undefined) return
    const [scope, labels] = [metricsScope(metrics), { network: shortId(networkId) }]
    scope.gauge('mosaik.discovery.ticket.remaining.seconds', labels).set((this.#urgent.expiresAt - clock.now()) / 1000)
    scope.gauge('mosaik.discovery.ticket.lifetime.seconds', labels).set(this.#urgent.lifetime / 1000)
    const cancel = withoutContext(() => clock.after(SAMPLE_MS, () => this.update()))
    this.#stop = () => {
      cancel()
      scope.close()
    }
  }

  close(): void {
    this.#stop?.()
    this.#stop = undefined
  }
}
