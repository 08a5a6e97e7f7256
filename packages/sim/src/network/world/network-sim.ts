import type { PeerId } from '@mosaik/core'
import type { Catalog, DiscoveryEvent, PeerEntry } from '@mosaik/discovery'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../../draw.ts'
import { type InvariantSpec, WatchedRun } from '../../watched-run.ts'
import type { StreamItem } from '../actors/item.ts'
import type { NetworkName, NetworkPlan } from '../plan/types.ts'
import type { ConsumerChannel, ConsumerRun, NodeProcess, NodeMachine, ProducerChannel, ProducerRun, SendRecord } from './records.ts'

/**
 * The callbacks through which an invariant observes the network. Each is called synchronously when its event happens.
 */
export interface NetworkProbe {
  onStart?(proc: NodeProcess): void
  /** A process's clock was stepped by `ms`. */
  onStep?(proc: NodeProcess, ms: number): void
  onEvent?(proc: NodeProcess, event: DiscoveryEvent): void
  onCatalog?(proc: NodeProcess, catalog: Catalog): void
  /**
   * Called when `proc` has completed `syncWith(other)`. `known` holds the entries that `other` had when the call began,
   * including its own.
   */
  onSynced?(proc: NodeProcess, other: NodeProcess, known: readonly PeerEntry[]): void
  /** A process is about to leave gracefully. */
  onLeaving?(proc: NodeProcess): void
  /** An item was passed to a producer, which has not accepted or refused it yet. */
  onSend?(run: ProducerRun, sending: SendRecord): void
  onTaken?(run: ProducerRun, sending: SendRecord): void
  /** An item has reached a consumer, and the application can now receive it. */
  onArrival?(channel: ConsumerChannel, sending: SendRecord, producer: ProducerRun): void
  /**
   * Called when the application has received `item` from a consumer. `oldest` is the item that had been waiting longest
   * in that consumer's queue, and so should have been received next.
   */
  onReceived?(run: ConsumerRun, item: StreamItem, oldest: StreamItem | undefined): void
  onConsumerChannelEnd?(channel: ConsumerChannel): void
  onProducerChannelEnd?(channel: ProducerChannel): void
  /** Called twice per virtual second. */
  tick?(): void
  /** Called once all faults have healed, all peers are connected, and the network has been stable for a while. */
  quiet?(): void
  /** All nodes have left. */
  end?(): void
}

export type NetworkInvariant = InvariantSpec<NetworkSim, NetworkProbe>

const STORY_LINES = 40
const TRACE_LINES = 25

/** In the `epilogue`, the planned nodes have left, and further scenarios run on networks of their own. */
export type Phase = 'safety' | 'healing' | 'farewell' | 'epilogue'

/** A period in which some machines could not reach some others. */
export interface Disturbance {
  readonly from: number
  /** End of the period, or `Infinity` while it lasts. */
  until: number
  readonly between: (a: NodeMachine, b: NodeMachine) => boolean
}

/**
 * The simulation of one seed: the simulated network, its nodes and the invariants. It has a global view that no real
 * node has.
 */
export class NetworkSim extends WatchedRun<NetworkProbe> {
  readonly plan: NetworkPlan
  readonly world: SimWorld
  readonly draw: Draw
  readonly machines: readonly NodeMachine[]
  readonly producerRuns: ProducerRun[] = []
  readonly consumerRuns: ConsumerRun[] = []
  phase: Phase = 'safety'
  readonly disturbances: Disturbance[] = []

  constructor(plan: NetworkPlan, onLine?: (line: string) => void) {
    super(STORY_LINES, onLine)
    this.plan = plan
    this.draw = createDraw(`sim ${plan.seed} run`)
    this.world = simWorld({ seed: plan.seed, ...plan.world, traceLines: TRACE_LINES })
    this.machines = plan.nodes.map((node) => ({ plan: node, peerId: undefined, skewMs: node.skewMs, proc: undefined }))
  }

  /** Whether a fault has affected the path between two machines at any time from `since` on. */
  wasDisturbed(a: NodeMachine, b: NodeMachine, since: number): boolean {
    return this.disturbances.some(({ until, between }) => until >= since && (between(a, b) || between(b, a)))
  }

  /** The processes that are running or paused. */
  get open(): NodeProcess[] {
    return this.machines.flatMap(({ proc }) => (proc?.isOpen === true ? [proc] : []))
  }

  /** The processes that are running and not paused. */
  get running(): NodeProcess[] {
    return this.open.filter(({ state }) => state === 'running')
  }

  openIn(network: NetworkName): NodeProcess[] {
    return this.open.filter((proc) => proc.machine.plan.network === network)
  }

  machineOf(peer: PeerId): NodeMachine | undefined {
    return this.machines.find(({ peerId }) => peerId === peer)
  }

  /** Returns a peer's process name, for messages. */
  nameOf(peer: PeerId): string {
    return this.machineOf(peer)?.proc?.name ?? peer
  }
}

/** Waits for `ms` of virtual time, unaffected by paused processes. Never resolves once the simulation has ended. */
export function elapseNetwork(sim: NetworkSim, ms: number): Promise<void> {
  return sim.world.run(ms).catch(() => new Promise<never>(() => undefined))
}
