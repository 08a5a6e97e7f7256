import type { Clock, CloseReason, PeerId } from '@mosaik/core'
import type { Network } from '@mosaik/node'
import type { ChannelInfo, Consumer, Producer } from '@mosaik/streams'
import type { StreamItem } from '../actors/item.ts'
import type { ConsumerPlan, NodePlan, ProducerPlan } from '../plan/types.ts'

/** A simulated machine with a fixed key. It runs one process at a time. */
export interface NodeMachine {
  readonly plan: NodePlan
  peerId: PeerId | undefined
  /** How far the machine's wall clock is ahead, in ms. */
  skewMs: number
  /** The current or most recent process of this machine. */
  proc: NodeProcess | undefined
}

export interface Awaited {
  readonly what: string
  readonly since: number
  /** Time within which the promise must settle, in ms. */
  readonly within: number
}

export type NodeProcessState = 'running' | 'paused' | 'crashed' | 'leaving' | 'left'

/** One simulated process, from its start until it crashes or leaves. */
export class NodeProcess {
  readonly machine: NodeMachine
  readonly network: Network
  /** Sequence number of this process on its machine, starting at 1. */
  readonly number: number
  readonly bornAt: number
  state: NodeProcessState = 'running'
  endedAt: number | undefined
  /** When the process last started or resumed. */
  runsSince: number
  readonly producers = new Set<ProducerRun>()
  readonly consumers = new Set<ConsumerRun>()
  /** The peers that were inserted into the catalog manually, and not removed since. */
  readonly inserted = new Set<PeerId>()
  /** The pending promises from calls into Mosaik that this process is awaiting. */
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

  /** The process's own clock, which may be skewed. */
  get clock(): Clock {
    return this.network.discovery.endpoint.clock
  }

  get isOpen(): boolean {
    return this.state === 'running' || this.state === 'paused'
  }

  get name(): string {
    return this.number === 1 ? this.machine.plan.label : `${this.machine.plan.label}.${this.number}`
  }

  /**
   * Awaits a promise that Mosaik has returned, and lists it in `awaited` meanwhile. An invariant checks that list to
   * detect calls that hang.
   */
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

/** The record of one item passed to a producer. */
export interface SendRecord {
  readonly item: StreamItem
  /** Whether the item was passed to `send` rather than `trySend`. */
  readonly waits: boolean
  /** Whether the producer reported being online when it was given the item. */
  readonly wasOnline: boolean
  /** Whether the producer has accepted (`taken`) or refused the item. */
  state: 'pending' | 'taken' | 'refused'
  /** Whether the producer reported that the item matched no consumer. */
  undelivered: boolean
  /** The consumer channels that were connected when the item was sent, and must therefore receive it. */
  readonly owedTo: readonly ConsumerChannel[]
}

/** The record of one producer, from opening to closing. */
export interface ProducerRun {
  readonly id: number
  readonly proc: NodeProcess
  readonly plan: ProducerPlan
  readonly producer: Producer<StreamItem>
  readonly openedAt: number
  readonly sendings: SendRecord[]
  readonly channels: Map<ChannelInfo, ProducerChannel>
  /** Number of `send` calls that have not settled. */
  unsettled: number
  closingAt: number | undefined
  closedAt: number | undefined
}

/** The record of one consumer, from opening to closing. */
export interface ConsumerRun {
  readonly id: number
  readonly proc: NodeProcess
  readonly plan: ConsumerPlan
  readonly consumer: Consumer<StreamItem>
  readonly openedAt: number
  /** The items that have arrived, but that the application has not received yet. */
  readonly waiting: StreamItem[]
  readonly channels: Map<ChannelInfo, ConsumerChannel>
  taken: number
  closingAt: number | undefined
  closedAt: number | undefined
}

interface ChannelRecord {
  readonly info: ChannelInfo
  /** When the channel connected, in virtual ms. */
  readonly connectedAt: number
  ended: { readonly at: number; readonly reason: CloseReason } | undefined
}

export interface ProducerChannel extends ChannelRecord {
  readonly run: ProducerRun
}

export interface ConsumerChannel extends ChannelRecord {
  readonly run: ConsumerRun
  /** The producer whose items arrive on this channel, known from the first item on. */
  from: ProducerRun | undefined
  /** The highest `seq` that has arrived. */
  last: number | undefined
  arrived: number
  /** Number of items that should have arrived but did not, according to the simulator's records. */
  missed: number
  /**
   * The number of items that this channel had already lost when its first item arrived. Later losses are measured from
   * this baseline.
   *
   * The number is recorded from two sources: `dropped` is what the library reported, and `missed` is the simulator's
   * own count.
   */
  first: { readonly dropped: number; readonly missed: number } | undefined
  /**
   * The items that should still arrive on this channel, by `seq`. Each was sent while the channel was connected, and
   * the producer accepted it.
   */
  readonly owed: Map<number, SendRecord>
}
