import type { Ticket } from '@mosaik/core'
import { policyRevision } from '@mosaik/core/internal'
import type { BondContext } from './context.ts'
import type { LocalGroup } from './local-group.ts'

/** Time for which a refusal holds while the tickets and policies stay the same, in ms. Validation may be costly. */
const REFUSAL_MS = 5_000

/** Checks this node's own tickets with the validators of one group. */
export class OwnTickets {
  readonly #context: BondContext
  readonly #group: LocalGroup
  #refusal: { readonly tickets: readonly Ticket[]; readonly revision: number; readonly until: number } | undefined

  constructor(context: BondContext, group: LocalGroup) {
    this.#context = context
    this.#group = group
  }

  areRefused(): boolean {
    const { me } = this.#context.discovery
    const now = this.#context.clock.monotonic()
    const revision = policyRevision(this.#group.validators)
    if (this.#refusal?.tickets === me.tickets && this.#refusal.revision === revision && now < this.#refusal.until) return true
    const { allowed } = this.#context.checkTickets(this.#group, me)
    this.#refusal = allowed ? undefined : { tickets: me.tickets, revision, until: now + REFUSAL_MS }
    return !allowed
  }
}
