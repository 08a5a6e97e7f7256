import type { PeerId } from '@mosaik/core'
import type { Catalog, DiscoveryEvent, PeerEntry } from '@mosaik/discovery'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../../draw.ts'
import { type Promised, WatchedRun } from '../../watched-run.ts'
import type { Item } from '../actors/item.ts'
import type { NetworkName, Plan } from '../plan/types.ts'
import type { ConsumerChannel, ConsumerRun, Life, Machine, ProducerChannel, ProducerRun, Sending } from './records.ts'

/** What an invariant is told. Every call comes in the step in which the thing happens. */
export interface Probe {
  onStart?(life: Life): void
  /** A clock was moved, by so much. */
  onStep?(life: Life, ms: number): void
  onEvent?(life: Life, event: DiscoveryEvent): void
  onCatalog?(life: Life, catalog: Catalog): void
  /** `syncWith` has resolved; `known` are the entries that the other node showed when it was called, its own included. */
  onSynced?(life: Life, other: Life, known: readonly PeerEntry[]): void
  /** A process is about to say goodbye. */
  onLeaving?(life: Life): void
  /** Something was given to a producer; whether it takes it is not known yet. */
  onSend?(run: ProducerRun, sending: Sending): void
  onTaken?(run: ProducerRun, sending: Sending): void
  /** An item has reached a consumer; its application may take it from now on. */
  onArrival?(channel: ConsumerChannel, sending: Sending, producer: ProducerRun): void
  /** Its application took an item; `oldest` is the one that had waited longest. */
  onReceived?(run: ConsumerRun, item: Item, oldest: Item | undefined): void
  onConsumerChannelEnd?(channel: ConsumerChannel): void
  onProducerChannelEnd?(channel: ProducerChannel): void
  /** Twice a second. */
  tick?(): void
  /** Everything has healed, everyone is connected, and nothing has happened for a while. */
  quiet?(): void
  /** Everyone has left. */
  end?(): void
}

export type Invariant = Promised<Sim, Probe>

const STORY_LINES = 40
const TRACE_LINES = 25

export type Phase = 'safety' | 'healing' | 'farewell'

/** A time in which some machines could not hear some others. */
export interface Disturbance {
  readonly from: number
  /** Infinity while it lasts. */
  until: number
  readonly between: (a: Machine, b: Machine) => boolean
}

/** One run of one seed: the world, who is in it, and who watches. It knows more than any node could. */
export class Sim extends WatchedRun<Probe> {
  readonly plan: Plan
  readonly world: SimWorld
  readonly draw: Draw
  readonly machines: readonly Machine[]
  readonly producerRuns: ProducerRun[] = []
  readonly consumerRuns: ConsumerRun[] = []
  phase: Phase = 'safety'
  readonly disturbances: Disturbance[] = []

  constructor(plan: Plan, onLine?: (line: string) => void) {
    super(STORY_LINES, onLine)
    this.plan = plan
    this.draw = createDraw(`sim ${plan.seed} run`)
    this.world = simWorld({ seed: plan.seed, ...plan.world, traceLines: TRACE_LINES })
    this.machines = plan.nodes.map((node) => ({ plan: node, peerId: undefined, skewMs: node.skewMs, life: undefined }))
  }

  /** Was there anything between these two from then until now? */
  wasDisturbed(a: Machine, b: Machine, since: number): boolean {
    return this.disturbances.some(({ until, between }) => until >= since && (between(a, b) || between(b, a)))
  }

  /** Processes that run or are paused. */
  get open(): Life[] {
    return this.machines.flatMap(({ life }) => (life?.isOpen === true ? [life] : []))
  }

  /** Processes that run: whoever is paused answers nothing. */
  get running(): Life[] {
    return this.open.filter(({ state }) => state === 'running')
  }

  openIn(network: NetworkName): Life[] {
    return this.open.filter((life) => life.machine.plan.network === network)
  }

  machineOf(peer: PeerId): Machine | undefined {
    return this.machines.find(({ peerId }) => peerId === peer)
  }

  /** For messages. */
  nameOf(peer: PeerId): string {
    return this.machineOf(peer)?.life?.name ?? peer
  }
}

/** Virtual ms, whoever is paused. When the world is closed, nobody comes back from here. */
export function pass(sim: Sim, ms: number): Promise<void> {
  return sim.world.run(ms).catch(() => new Promise<never>(() => undefined))
}
