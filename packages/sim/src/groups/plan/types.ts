/**
 * A test scenario: everything that is derived from the seed before the simulation starts. Random choices that depend on
 * how the simulation unfolds are made later.
 */
export interface MembersPlan {
  readonly seed: string
  readonly world: {
    readonly latency: { readonly min: number; readonly max: number }
    readonly jitter: number
    readonly bandwidth: number
    readonly loss: number
  }
  readonly announceInterval: number
  readonly nodes: readonly MemberNodePlan[]
  readonly groups: readonly MembershipPlan[]
  /** Which nodes have a disk: none (`memory`), all (`durable`) or some (`mixed`). */
  readonly storage: 'memory' | 'durable' | 'mixed'
  /** Maximum latency of a disk operation, in ms. */
  readonly diskMs: number
  readonly clients: number
  /** The mean time between two calls of a client, ms. */
  readonly thinkMs: number
  /** Whether members also make bursts of calls within one event-loop iteration. */
  readonly hasBursts: boolean
  /** Duration of the phase in which faults are injected, in ms. */
  readonly safetyMs: number
  /** The mean time between two faults, ms. */
  readonly faultEveryMs: number
  /**
   * The kinds of fault that this run injects. Runs that focus on a few kinds find more bugs than runs that mix all of
   * them.
   */
  readonly faults: readonly FaultName[]
  /** The largest error to which a fault sets a wall clock, in ms. Default 2 000. */
  readonly maxSkewMs?: number
}

export interface MemberNodePlan {
  readonly index: number
  readonly label: string
  readonly skewMs: number
  /** Speed of the node's clocks, where 1 is accurate. */
  readonly clockRate: number
  readonly durable: boolean
  readonly preference: 'normal' | 'observer' | { readonly reluctant: number }
  /** When the node first starts, in ms from the start of the run. */
  readonly joinAtMs: number
  /** Set if the node is a client, and not a member. Like an observer, it never leads. Only a database gives it copies. */
  readonly client?: { readonly wantsCopies: boolean }
}

/** The settings that all members of one group share. */
export interface MembershipPlan {
  readonly index: number
  readonly maxVoters: number
  readonly minMembers: number
  /** Number of entries that the log retains after a snapshot. */
  readonly retention: number
  /** The group's `memberGrace` option. It and the next two options are in ms, and undefined means the default. */
  readonly memberGrace: number | undefined
  readonly recoveryTimeout: number | undefined
  readonly bootstrapDelay: number | undefined
  /** Whether the commands of an ended lineage are resubmitted to the surviving one. */
  readonly resubmit: boolean
}

export interface GroupPlan extends MembershipPlan {
  readonly keys: number
}

export interface GroupsPlan extends MembersPlan {
  readonly groups: readonly GroupPlan[]
  readonly usesTime?: boolean
  readonly onDisk?: OnDiskPlan
}

/** The part of a plan for state machines on disk. */
export interface OnDiskPlan {
  readonly replicas: number
  readonly quorum: number
  /** Factors for the probabilities of power cuts and of errors at the machine's steps. */
  readonly cuts: number
  readonly errors: number
  readonly forcesRecovery: boolean
  readonly badDays?: readonly BadDay[]
  /** Whether an operator decides which machines run, and with how many replicas. */
  readonly resizes?: boolean
  /** Whether an operator returns volumes to earlier copies. */
  readonly restores?: boolean
}

export const BAD_DAYS = ['migration', 'damage', 'stuck entry'] as const
export type BadDay = (typeof BAD_DAYS)[number]

export const FAULTS = [
  'partition', 'one-way', 'isolate-leader', 'split', 'break', 'pause', 'crash', 'restart', 'crash-leader', 'outage', 'wipe', 'leave', 'transfer', 'stale-leader', 'step', 'slow', 'churn', 'rot', 'throw',
] as const // prettier-ignore
export type FaultName = (typeof FAULTS)[number]
