import type { GroupTransport } from '../../bond/types.ts'
import { wasFoundedRefused } from '../../logic/lineage/bootstrap.ts'
import type { State } from '../../logic/state.ts'

/**
 * Decides whether this member's catalog entry says that it lacks the group's data. Nodes that tickets keep apart from
 * this member do not wait for it then.
 */
export class DataClaim {
  readonly #transport: GroupTransport
  /** Whether the lineage comes from the store, which does not record whether it has ever been admitted. */
  readonly #isStored: boolean
  #hasData = false

  constructor(transport: GroupTransport, state: Readonly<State>) {
    this.#transport = transport
    this.#isStored = state.lineage !== undefined
    this.update(state)
  }

  /** The data stays the group's when this member's tickets expire, or its peers leave. */
  update(state: Readonly<State>): void {
    const { lineage } = state
    this.#hasData =
      lineage !== undefined && (this.#hasData || !wasFoundedRefused(lineage) || this.#isAdmitted(state) || this.#mayHoldData(state))
    this.#transport.setEmpty(!this.#hasData)
  }

  /** A node may found the group just before its ticket arrives, and its lineage must count from then on. */
  #isAdmitted({ peers, log, options }: Readonly<State>): boolean {
    const hasOtherVoter = log.configuration.voters.some(({ peerId }) => peerId !== options.me.peerId)
    return hasOtherVoter || peers.size > 0 || !this.#transport.refusesItself()
  }

  /** A stored lineage may have been admitted in an earlier run. A merge brings data without a command. */
  #mayHoldData({ log }: Readonly<State>): boolean {
    return this.#isStored && (log.commandsUpTo(log.lastIndex) > 0 || log.binding.took.length > 0)
  }
}
