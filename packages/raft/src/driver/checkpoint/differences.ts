import { MosaikError, type PeerId } from '@mosaik/core'
import { snapshotSources } from '../../logic/membership/reachability.ts'
import type { Peer } from '../../logic/peer.ts'
import { explainEngines } from '../../logic/snapshot/engines.ts'
import type { SnapshotMeta } from '../../logic/snapshot/snapshot-meta.ts'
import type { State } from '../../logic/state.ts'
import type { Index } from '../../logic/types.ts'
import type { DriverContext } from '../context.ts'

/** Shortest time between two warnings about differing states, ms. */
const WARN_MS = 60_000
/** Time after a fetch in which a further divergence stops the member, ms. */
const REPEAT_MS = 600_000
const DIFFERS =
  "the state of the member %s differs from this leader's at index %d, so apply() differs between their releases, or is not deterministic. Roll back a release that has changed it. The minority rejoins as soon as a majority of the voters agrees"
const DIFFERS_BY_WRITE =
  "the state of the member %s differs from this leader's at index %d, because a write has stored different values on the replicas. Once all voters run, the majority's file replaces the others, or else the leader's"
const DIFFERS_BY_ENGINE =
  "the state of the member %s differs from this leader's at index %d: %s. Run the same version of Node on all members. The minority rejoins as soon as a majority of the voters agrees"
const ENGINES =
  'the member %s runs %s, and this one %s. They may compute different values, which makes their states differ; run the same version of Node on all members'

/** Warns of differences between members, and decides when a member gives up. None of this outlasts a restart. */
export class Differences {
  readonly #context: DriverContext
  /** The connected peers whose engine has been warned of. */
  readonly #warned = new WeakSet<Peer>()
  #warnAt = 0
  #hasDiverged = false
  /** The leader at the last divergence. It steps down if its `quorum` needs this member. */
  #formerLeader: PeerId | undefined
  /** Monotonic time of the last fetch that followed a divergence. */
  #fetchedAt = -Infinity

  constructor(context: DriverContext) {
    this.#context = context
  }

  tick(now: number, newest: SnapshotMeta | undefined): void {
    const { state, env } = this.#context
    this.#compareEngines()
    const { index, root } = newest ?? {}
    const [other] = state?.leading?.reports.entries().find(([, report]) => report.mark === index && report.root !== root) ?? []
    if (other === undefined || now < this.#warnAt || state?.rooted?.mark === index) return
    this.#warnAt = now + WARN_MS
    const engines = this.#explainEngines()
    if (engines === undefined) env.logger.warn(env.machine.leaderBreaksTies ? DIFFERS_BY_WRITE : DIFFERS, other, index)
    else env.logger.warn(DIFFERS_BY_ENGINE, other, index, engines)
  }

  /** Returns the peers from which this member may fetch a checkpoint. After a tie, only the leader's state makes a majority grow. */
  sources(state: State): PeerId[] {
    const all = snapshotSources(state)
    if (!this.#hasDiverged || !this.#context.env.machine.leaderBreaksTies) return all
    const leader = all.find((peer) => peer === (state.leader ?? this.#formerLeader))
    return leader === undefined ? all : [leader]
  }

  onFetched(): void {
    if (this.#hasDiverged) this.#fetchedAt = this.#context.env.clock.monotonic()
    this.#hasDiverged = false
  }

  /** See `StateKeeper.onDiverged`. */
  onDiverged(index: Index, isAlone: boolean): Error | undefined {
    this.#hasDiverged = true
    this.#formerLeader = this.#context.state?.leader
    if (!isAlone || this.#context.env.clock.monotonic() - this.#fetchedAt > REPEAT_MS) return undefined
    const engines = this.#explainEngines()
    if (engines === undefined && this.#context.env.machine.leaderBreaksTies) return undefined
    const cause =
      engines === undefined
        ? 'a release that has changed apply() without new rules. The other voters continue; roll that release back, and then restart this member'
        : `that ${engines}. The other voters continue; restart this member with their version of Node, or stop all members and start them with the new one`
    return new MosaikError(
      'ERR_GROUP_FAILED',
      `this member's state differs from the majority's again at index ${index}, within ten minutes of fetching it. The likely cause is ${cause}`,
    )
  }

  #explainEngines(): string | undefined {
    const { state } = this.#context
    return state && explainEngines(state)
  }

  #compareEngines(): void {
    const { state, env } = this.#context
    if (state?.options.engine === undefined) return
    for (const peer of state.peers.values()) {
      const engine = peer.introduction?.engine
      if (engine === undefined || engine === state.options.engine || this.#warned.has(peer)) continue
      this.#warned.add(peer)
      env.logger.warn(ENGINES, peer.id.peerId, engine, state.options.engine)
    }
  }
}
