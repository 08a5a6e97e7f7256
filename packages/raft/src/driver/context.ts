import type { Clock, GroupId, LocalProcesses, Logger, NetworkId, PeerId, Prng } from '@mosaik/core'
import type { Bonds, GroupLabel } from '../bond/types.ts'
import type { GroupSettings } from '../options.ts'
import type { GroupKey } from '../group-key.ts'
import type { LogStore } from '../storage/types.ts'
import type { GroupTransition } from '../types.ts'
import type { MachineHost } from './machine-host.ts'
import type { GroupMetrics } from './status/metrics.ts'
import type { Ticker } from './ticker.ts'
import type { BackgroundQueue } from './background-queue.ts'

/** What a member of a group is made of. */
export interface MemberEnvironment {
  readonly me: PeerId
  readonly networkId: NetworkId
  readonly groupId: GroupId
  readonly key: GroupKey
  readonly label: GroupLabel
  /** What messages call the group, as in `collection invoices`. */
  readonly title: string
  readonly settings: GroupSettings
  readonly clock: Clock
  /** Runs a task when the program has made the calls of this turn, before the groups handle their events. */
  readonly afterCalls: (task: () => void) => void
  /** Sends the frames of this turn without waiting for its end. */
  readonly sendNow: () => void
  readonly prng: Prng
  /** Starts every line with the title. */
  readonly logger: Logger
  readonly bonds: Bonds
  /** For proof that a member on this machine has ended. */
  readonly processes: LocalProcesses | undefined
  /** Whether the node's first contact with a bootstrap address is pending. */
  readonly isBootstrapping: () => boolean
  readonly ticker: Ticker
  /** For long work, of all groups of the node. */
  readonly background: BackgroundQueue
  readonly store: LogStore
  readonly host: MachineHost
  readonly metrics: GroupMetrics
  /** The member before this one, of the same node, ends. */
  readonly after: Promise<void> | undefined
  readonly onTransition: (transition: GroupTransition) => void
  /** It is over: closed, or failed. */
  readonly onEnd: () => void
}
