import type { Lagging } from '@mosaik/streams'
import type { WhereName } from '../actors/filters.ts'

/**
 * A test scenario: everything that is derived from the seed before the simulation starts. Random choices that depend on
 * how the simulation unfolds are made later.
 */
export interface NetworkPlan {
  readonly seed: string
  readonly world: {
    readonly latency: { readonly min: number; readonly max: number }
    readonly jitter: number
    readonly bandwidth: number
    readonly loss: number
  }
  readonly discovery: { readonly announceInterval: number; readonly purgeAfter: number; readonly maxTimeDrift: number }
  readonly backoff: { readonly initial: number; readonly max: number }
  readonly streams: readonly string[]
  readonly nodes: readonly NodePlan[]
  /** Duration of the phase in which faults are injected, in ms. */
  readonly safetyMs: number
  /** The mean time between two faults, ms. */
  readonly faultEveryMs: number
  /**
   * The kinds of fault that this run injects. Runs that focus on a few kinds find more bugs than runs that mix all of
   * them.
   */
  readonly faults: readonly NetworkFaultName[]
}

export const NETWORK_FAULT_NAMES = ['partition', 'one-way', 'break', 'pause', 'crash', 'restart', 'leave', 'step', 'leap', 'slow'] as const
export type NetworkFaultName = (typeof NETWORK_FAULT_NAMES)[number]

export type NetworkName = 'main' | 'other'

/**
 * The kind of ticket that a node presents to producers that require one. `renewed`: short-lived, and replaced before it
 * expires. `lapses`: expires and is never replaced.
 */
export type PassKind = 'none' | 'forever' | 'renewed' | 'lapses'

export interface NodePlan {
  readonly index: number
  readonly label: string
  readonly network: NetworkName
  readonly skewMs: number
  readonly tags: readonly string[]
  readonly pass: PassKind
  /** Indexes of the node's bootstrap machines. They always include the first machine of its network. */
  readonly bootstrap: readonly number[]
  readonly joinAtMs: number
  readonly producers: readonly ProducerPlan[]
  readonly consumers: readonly ConsumerPlan[]
  /** Whether the node toggles its tags from time to time. */
  readonly fickle: boolean
}

export interface ProducerPlan {
  readonly stream: number
  readonly lagging: Lagging
  /** Whether the producer never calls `trySend`. */
  readonly alwaysAwaits: boolean
  readonly bufferSize: number
  readonly maxConsumers: number | undefined
  readonly requireTag: string | undefined
  readonly needsPass: boolean
  readonly minimumOf: number
  /** Mean time between two bursts of sent items, in ms. */
  readonly everyMs: number
  readonly burst: number
  readonly padMax: number
  /** Mean time until the producer is closed and reopened, in ms. Undefined means never. */
  readonly churnMs: number | undefined
}

export interface ConsumerPlan {
  readonly stream: number
  readonly where: WhereName
  readonly bufferSize: number
  readonly requireTag: string | undefined
  readonly reader: 'fast' | 'slow' | 'moody'
  readonly includeLocal: boolean
  readonly churnMs: number | undefined
}
