import type { Clock, CloseReason, PeerId } from '@mosaik/core'
import type { Network } from '@mosaik/node'
import type { ChannelInfo, Consumer, Producer } from '@mosaik/streams'
import type { StreamItem } from '../actors/item.ts'
import type { ConsumerPlan, NodePlan, ProducerPlan } from '../plan/types.ts'

/** A place for one process of one key, whatever happens to it. */
export interface NodeMachine {
  readonly plan: NodePlan
  peerId: PeerId | undefined
  /** What its wall clock shows too much, ms. */
  skewMs: number
  /** The process that runs here, or ran here last. */
  proc: NodeProcess | undefined
}

export interface Awaited {
  readonly what: string
  readonly since: number
  /** It must settle within so many ms. */
  readonly within: number
}

export type NodeProcessState = 'running' | 'paused' | 'crashed' | 'leaving' | 'left'

/** One process: from a start to a crash or a goodbye. */
export class NodeProcess {
  readonly machine: NodeMachine
  readonly network: Network
  /** Which process of its machine, from 1. */
  readonly number: number
  readonly bornAt: number
  state: NodeProcessState = 'running'
  endedAt: number | undefined
  /** When it last began to run: nothing of it went on while it was paused. */
  runsSince: number
  readonly producers = new Set<ProducerRun>()
  readonly consumers = new Set<ConsumerRun>()
  /** Peers that were inserted by hand and not taken out. */
  readonly inserted = new Set<PeerId>()
  /** Promises of the library that this process waits for. */
  readonly awaited = new Map<Promise<unknown>, Awaited>()

  constructor(machine: NodeMachine, network: Network, number: number, bornAt: number) {
    this.machine = machine
    this.network = network
    this.number = number
    this.bornAt = bornAt
    this.runsSince = bornAt
  }

  get peerId(): PeerId {
    return this.network.local.id
  }

  /** Its own idea of time. */
  get clock(): Clock {
    return this.network.discovery.endpoint.clock
  }

  get isOpen(): boolean {
    return this.state === 'running' || this.state === 'paused'
  }

  get name(): string {
    return this.number === 1 ? this.machine.plan.label : `${this.machine.plan.label}.${this.number}`
  }

  /** Waits for a promise of the library, on the record. */
  async expect<T>(promise: Promise<T>, what: string, now: number, within: number = Number.POSITIVE_INFINITY): Promise<T> {
    this.awaited.set(promise, { what, since: now, within })
    try {
      return await promise
    } finally {
      this.awaited.delete(promise)
    }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.clock.after(ms, resolve))
  }
}

/** One datum given to a producer. */
export interface SendRecord {
  readonly item: StreamItem
  /** By `send`, not by `trySend`. */
  readonly waits: boolean
  /** The producer called itself online when it was sent. */
  readonly wasOnline: boolean
  /** `refused`: the producer said that it did not take it. */
  state: 'pending' | 'taken' | 'refused'
  /** It was handed back as matching nobody. */
  undelivered: boolean
  /** Consumer channels that were connected when it was sent: they must get it. */
  readonly owedTo: readonly ConsumerChannel[]
}

/** One opening of one producer. */
export interface ProducerRun {
  readonly id: number
  readonly proc: NodeProcess
  readonly plan: ProducerPlan
  readonly producer: Producer<StreamItem>
  readonly openedAt: number
  readonly sendings: SendRecord[]
  readonly channels: Map<ChannelInfo, ProducerChannel>
  /** Promises of `send` that have not settled. */
  unsettled: number
  closingAt: number | undefined
  closedAt: number | undefined
}

/** One opening of one consumer. */
export interface ConsumerRun {
  readonly id: number
  readonly proc: NodeProcess
  readonly plan: ConsumerPlan
  readonly consumer: Consumer<StreamItem>
  readonly openedAt: number
  /** Arrived and not yet taken by the application. */
  readonly waiting: StreamItem[]
  readonly channels: Map<ChannelInfo, ConsumerChannel>
  taken: number
  closingAt: number | undefined
  closedAt: number | undefined
}

interface ChannelRecord {
  readonly info: ChannelInfo
  /** Virtual ms. */
  readonly connectedAt: number
  ended: { readonly at: number; readonly reason: CloseReason } | undefined
}

export interface ProducerChannel extends ChannelRecord {
  readonly run: ProducerRun
}

export interface ConsumerChannel extends ChannelRecord {
  readonly run: ConsumerRun
  /** Whose items came through it: known from the first on. */
  from: ProducerRun | undefined
  /** The newest that came. */
  last: number | undefined
  arrived: number
  /** What should have come through and did not, by what others know. */
  missed: number
  /** Its `dropped` when the first item came, and `missed` then. */
  first: { readonly dropped: number; readonly missed: number } | undefined
  /** Sent while it was connected, taken, and not here yet; by `seq`. */
  readonly owed: Map<number, SendRecord>
}
