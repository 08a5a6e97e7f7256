/** The one place that tells the kinds of machine apart. All other code asks for a trait. */
import { isOnDisk } from '../../disk-machine.ts'
import { DEFAULT_LIMITS, type Limits } from '../../logic/options.ts'

/** `SyncOptions` with defaults applied. Durations are in ms. */
export interface SyncSettings {
  /** Maximum number of state items in one chunk. */
  readonly fetchBatchSize: number
  /** How long an outdated snapshot stays available after it was last requested. */
  readonly snapshotTtl: number
  /** The member abandons fetching a snapshot if no part of it arrives for this long. */
  readonly snapshotRequestTimeout: number
  /** Timeout of the request for one chunk of a snapshot. */
  readonly fetchTimeout: number
}

/** How a group treats one kind of machine. */
export interface MachineProfile {
  /** Whether a program wrote it. The member then checks its replies and views, slices its commands, and allows backups. */
  readonly isOwn: boolean
  /** Whether its state is in files of its own. It then needs a data directory, has checkpoints, and is backed up to a file. */
  readonly hasFiles: boolean
  /** Whether a faulty snapshot is skipped, and a replay may give another root. */
  readonly skipsSnapshots: boolean
  /** Whether an `Error` that `apply` returns rejects the call. */
  readonly rejectsWithErrors: boolean
  readonly startsAtNewestRules: boolean
  readonly synchronousMethods: readonly string[]
  readonly limits: Limits
  readonly sync: SyncSettings
}

const COLLECTION: MachineProfile = {
  isOwn: false,
  hasFiles: false,
  skipsSnapshots: false,
  rejectsWithErrors: false,
  startsAtNewestRules: false,
  synchronousMethods: ['apply', 'source', 'receiver', 'snapshot', 'install'],
  limits: DEFAULT_LIMITS,
  sync: { fetchBatchSize: 2_000, snapshotTtl: 10_000, snapshotRequestTimeout: 15_000, fetchTimeout: 5_000 },
}

const IN_MEMORY: MachineProfile = { ...COLLECTION, isOwn: true, skipsSnapshots: true }

const ON_DISK: MachineProfile = {
  isOwn: true,
  hasFiles: true,
  skipsSnapshots: false,
  rejectsWithErrors: true,
  startsAtNewestRules: true,
  synchronousMethods: ['apply', 'receiver', 'recover', 'checkpoint', 'digest', 'applyRules', 'openBackup'],
  // Checkpoints are cheap, so they are frequent. Transfers are not, so the log behind a checkpoint is long.
  limits: {
    ...DEFAULT_LIMITS,
    adoptsOwnSnapshot: true,
    maxBacklog: 2_048,
    snapshotEntries: 2_048,
    snapshotBytes: 4 * 1024 * 1024,
    tailEntries: 131_072,
    tailBytes: 64 * 1024 * 1024,
  },
  // The transfer of a checkpoint starts over if either end gives up, so both wait longer.
  sync: { ...COLLECTION.sync, snapshotTtl: 30_000, snapshotRequestTimeout: 30_000 },
}

export function profileOf(machine: unknown): MachineProfile {
  if (isOnDisk(machine)) return ON_DISK
  const { merging } = Object(machine) as { merging?: { restamp?: unknown } }
  return typeof merging?.restamp === 'function' ? COLLECTION : IN_MEMORY
}
