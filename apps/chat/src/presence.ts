import { sleep } from '@mosaik/core'
import type { Network, PeerId } from '@mosaik/node'
import { type Definitions, listPeople, mayFail, type People, TRY_AGAIN_MS } from './definitions.ts'

/** Time after which a member that no longer renews its lease leaves the member list, ms. */
export const LEASE_TIMEOUT_MS = 5_000
/** Time that the members get to insert their entries again after the list has forked or merged, ms. */
const SETTLE_MS = 1_000
const LEAVE_WITHIN_MS = 800

/** The room's member list, in which each member has a leased entry. */
export class Presence {
  readonly #network: Network
  readonly #name: string
  readonly #present: People
  /** The lineage of the list, and the monotonic time from which its entries can be trusted. */
  #settling: { readonly lineage: string; readonly until: number } | undefined

  constructor(network: Network, definition: Definitions['present'], name: string) {
    this.#network = network
    this.#name = name
    this.#present = network.collections.writer(definition, { leaseTimeout: LEASE_TIMEOUT_MS })
  }

  get people(): ReadonlyMap<PeerId, string> {
    return listPeople(this.#present)
  }

  /**
   * Returns whether the list is online, includes this node, and has not just changed its lineage. Leases end in
   * a fork or merge, so members would otherwise seem to leave and join again.
   */
  isReliable(): boolean {
    const { local, discovery } = this.#network
    if (!this.#present.isOnline || !this.#present.has(local.id)) return false
    const now = discovery.endpoint.clock.monotonic()
    const { lineage } = this.#present.version
    this.#settling ??= { lineage, until: now }
    if (this.#settling.lineage !== lineage) this.#settling = { lineage, until: now + SETTLE_MS }
    return now >= this.#settling.until
  }

  /** Lists this node, and calls `changed` after each change of the list. Runs until `signal` aborts. */
  async run(changed: () => void, signal: AbortSignal): Promise<void> {
    await Promise.all([follow(this.#present, changed, signal), this.#enter(signal)])
  }

  /** Removes this node from the list. If that times out, the other members remove it a little later. */
  async leave(): Promise<void> {
    if (this.#present.isOnline) await mayFail(this.#present.remove(this.#network.local.id, { timeout: LEAVE_WITHIN_MS }))
  }

  /** One write is enough, because the handle inserts the entry again after it has lost its lease. */
  async #enter(signal: AbortSignal): Promise<void> {
    const { local, discovery } = this.#network
    while (!(await mayFail(this.#present.insert(local.id, this.#name, { lease: true, signal })))) {
      await sleep(discovery.endpoint.clock, TRY_AGAIN_MS, { signal })
    }
  }
}

async function follow(list: People, changed: () => void, signal: AbortSignal): Promise<void> {
  for await (const _ of list.changes({ signal })) changed()
}
