import type { PeerId } from '@mosaik/core'
import type { Catalog, DiscoveryEvent, PeerEntry } from '@mosaik/discovery'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../../draw.ts'
import { type InvariantSpec, WatchedRun } from '../../watched-run.ts'
import type { StreamItem } from '../actors/item.ts'
import type { NetworkName, NetworkPlan } from '../plan/types.ts'
import type { ConsumerChannel, ConsumerRun, NodeProcess, NodeMachine, ProducerChannel, ProducerRun, SendRecord } from './records.ts'

/** What an invariant is told. Every call comes in the step in which the thing happens. */
export interface NetworkProbe {
  onStart?(proc: NodeProcess): void
  /** A clock was moved, by so much. */
  onStep?(proc: NodeProcess, ms: number): void
  onEvent?(proc: NodeProcess, event: DiscoveryEvent): void
  onCatalog?(proc: NodeProcess, catalog: Catalog): void
  /** `syncWith` has resolved; `known` are the entries that the other node showed when it was called, its own included. */
  onSynced?(proc: NodeProcess, other: NodeProcess, known: readonly PeerEntry[]): void
  /** A process is about to say goodbye. */
  onLeaving?(proc: NodeProcess): void
  /** Something was given to a producer; whether it takes it is not known yet. */
  onSend?(run: ProducerRun, sending: SendRecord): void
  onTaken?(run: ProducerRun, sending: SendRecord): void
  /** An item has reached a consumer; its application may take it from now on. */
  onArrival?(channel: ConsumerChannel, sending: SendRecord, producer: ProducerRun): void
  /** Its application took an item; `oldest` is the one that had waited longest. */
  onReceived?(run: ConsumerRun, item: StreamItem, oldest: StreamItem | undefined): void
  onConsumerChannelEnd?(channel: ConsumerChannel): void
  onProducerChannelEnd?(channel: ProducerChannel): void
  /** Twice a second. */
  tick?(): void
  /** Everything has healed, everyone is connected, and nothing has happened for a while. */
  quiet?(): void
  /** Everyone has left. */
  end?(): void
}

export type NetworkInvariant = InvariantSpec<NetworkSim, NetworkProbe>

const STORY_LINES = 40
const TRACE_LINES = 25

export type Phase = 'safety' | 'healing' | 'farewell'

/** A time in which some machines could not hear some others. */
export interface Disturbance {
  readonly from: number
  /** Infinity while it lasts. */
  until: number
  readonly between: (a: NodeMachine, b: NodeMachine) => boolean
}

/** One run of one seed: the world, who is in it, and who watches. It knows more than any node could. */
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

  /** Was there anything between these two from then until now? */
  wasDisturbed(a: NodeMachine, b: NodeMachine, since: number): boolean {
    return this.disturbances.some(({ until, between }) => until >= since && (between(a, b) || between(b, a)))
  }

  /** Processes that run or are paused. */
  get open(): NodeProcess[] {
    return this.machines.flatMap(({ proc }) => (proc?.isOpen === true ? [proc] : []))
  }

  /** Processes that run: whoever is paused answers nothing. */
  get running(): NodeProcess[] {
    return this.open.filter(({ state }) => state === 'running')
  }

  openIn(network: NetworkName): NodeProcess[] {
    return this.open.filter((proc) => proc.machine.plan.network === network)
  }

  machineOf(peer: PeerId): NodeMachine | undefined {
    return this.machines.find(({ peerId }) => peerId === peer)
  }

  /** For messages. */
  nameOf(peer: PeerId): string {
    return this.machineOf(peer)?.proc?.name ?? peer
  }
}

/** Virtual ms, whoever is paused. When the world is closed, nobody comes back from here. */
export function elapseNetwork(sim: NetworkSim, ms: number): Promise<void> {
  return sim.world.run(ms).catch(() => new Promise<never>(() => undefined))
}
