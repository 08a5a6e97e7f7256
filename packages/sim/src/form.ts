import type { Collection, Definition, OpenOptions } from '@mosaik/collections'
import { MosaikError, type Network } from '@mosaik/node'

/** Whether a seed keeps its collections in a database. The lowest seeds never do, since tests and mutations have recorded them. */
export function usesDatabase(seed: string): boolean {
  return Number(seed) > 1_000 && Number(seed) % 2 === 1
}

/** Whether a seed's first database also takes `OrderLoad`. The others may fall idle. */
export function usesOrders(seed: string): boolean {
  return usesDatabase(seed) && Number(seed) % 4 === 3
}

/** The first seed that has clients. Tests and mutations have recorded lower ones without them. */
export const FIRST_CLIENT_SEED = 5_001

/** Whether some processes of a seed are clients of its database. */
export function usesClients(seed: string): boolean {
  return usesDatabase(seed) && Number(seed) >= FIRST_CLIENT_SEED && Number(seed) % 8 < 4
}

/** The first seed of `topic` with a burst of large appends, and of `jobs` with dates. Tests and mutations have recorded lower ones. */
export const FIRST_BURST_SEED = 50_001

/** Whether a seed of those worlds has them, and further steps of the clocks. 50 consecutive seeds of every 250 do. */
export function hasBurstsAndDates(seed: string): boolean {
  return Number(seed) >= FIRST_BURST_SEED && (Number(seed) - FIRST_BURST_SEED) % 250 < 50
}

/** Whether such a seed of `topic` fills a topic to its default limit. That takes seconds, so only every fifth does. */
export function hasLargeAppends(seed: string): boolean {
  return hasBurstsAndDates(seed) && Number(seed) % 5 === 1
}

/** Whether a seed of `groups` has nodes that join with `copy: false`. The first 50 of every 150 seeds do, unless they only resize. */
export function usesGroupClients(seed: string): boolean {
  if (hasRestores(seed)) return false
  if (isCombined(seed)) return true
  return Number(seed) >= FIRST_CLIENT_SEED && (Number(seed) - FIRST_CLIENT_SEED) % 150 < 50 && !hasResizes(seed)
}

/** The first seed of `groups` whose machine is on disk. The ranges avoid the seeds that are recorded in memory. */
export const FIRST_DISK_SEED = 240

/** The first seed of `groups` whose machine on disk has bad days. */
export const FIRST_BAD_DAY_SEED = 7_401

/** Whether a seed of `groups` has failed migrations, damaged files or a stuck entry. 100 consecutive seeds of every 200 do. */
export function hasBadDays(seed: string): boolean {
  return Number(seed) >= FIRST_BAD_DAY_SEED && (Number(seed) - FIRST_BAD_DAY_SEED) % 200 < 100
}

/** The first seed of `groups` in which an operator changes `replicas`. */
export const FIRST_RESIZE_SEED: number = FIRST_BAD_DAY_SEED + 100

/** Whether an operator changes `replicas` in a seed of `groups`. The 50 seeds after each range of bad days do. */
export function hasResizes(seed: string): boolean {
  return Number(seed) >= FIRST_RESIZE_SEED && (Number(seed) - FIRST_RESIZE_SEED) % 200 < 50
}

/** Whether a seed of `groups` has its machine on disk. Before the bad days begin, 100 consecutive seeds of every 400 do. */
export function usesDiskMachine(seed: string): boolean {
  if (Number(seed) >= FIRST_BAD_DAY_SEED) return hasBadDays(seed) || hasResizes(seed)
  return Number(seed) >= FIRST_DISK_SEED && (Number(seed) - FIRST_DISK_SEED) % 400 < 100
}

/** The first seed of `groups` that combines changes of `replicas`, bad days and clients. Tests and mutations have recorded lower ones. */
const FIRST_COMBINED_SEED = 9_001

/** Whether a seed of `groups` is such a combination. Every second seed on disk is, in place of the scenario of its range. */
export function isCombined(seed: string): boolean {
  return Number(seed) >= FIRST_COMBINED_SEED && Number(seed) % 2 === 1 && usesDiskMachine(seed)
}

/** The first seed of `groups` and `database` in which volumes return from earlier copies. Tests and mutations have recorded lower ones. */
export const FIRST_RESTORE_SEED = 10_001

/** Whether a seed of those worlds restores volumes. 100 consecutive seeds of every 500 do, in place of the scenario of their range. */
export function hasRestores(seed: string): boolean {
  return Number(seed) >= FIRST_RESTORE_SEED && (Number(seed) - FIRST_RESTORE_SEED) % 500 < 100
}

/** The first seed of `groups` whose machine has `usesTime`. Half of the first 50 are on disk. */
export const FIRST_TIME_SEED = 7_015

/** Whether the machine of a seed of `groups` has `usesTime`. 50 consecutive seeds of every 200 do. */
export function usesAgreedTime(seed: string): boolean {
  return Number(seed) >= FIRST_TIME_SEED && (Number(seed) - FIRST_TIME_SEED) % 200 < 50
}

/** The first seed of `network` and `functions` that has firewalls. Tests and mutations have recorded lower ones. */
export const FIRST_FIREWALL_SEED = 20_001

/** Whether a seed of those worlds plays firewalls, in place of its world's other faults. 50 consecutive seeds of every 250 do. */
export function hasFirewalls(seed: string): boolean {
  return Number(seed) >= FIRST_FIREWALL_SEED && (Number(seed) - FIRST_FIREWALL_SEED) % 250 < 50
}

/** The first seed of `operations` with default options, and of `releases` with full restarts. Tests and mutations have recorded lower ones. */
const FIRST_START_SEED = 30_001

/** Whether a seed of those worlds plays that scenario, in place of its world's others. 100 consecutive seeds of every 500 do. */
export function isOfStarts(seed: string): boolean {
  return Number(seed) >= FIRST_START_SEED && (Number(seed) - FIRST_START_SEED) % 500 < 100
}

/** The first seed whose kills can be heard. Tests and mutations have recorded lower ones, in which each machine vanishes. */
const FIRST_HEARD_KILL_SEED = 40_001

/**
 * Whether the machine of a killed process closes its connections and refuses its port, in a seed of `groups`, `collections`,
 * `operations` or `releases`. That holds in two of three seeds.
 */
export function hearsKills(seed: string): boolean {
  return Number(seed) >= FIRST_HEARD_KILL_SEED && Number(seed) % 3 !== 0
}

/** Opens a collection for writing. In a database, `copy: false` gives a handle whose synchronous reads throw. */
export type Opener = <W>(definition: Definition<unknown, W>, options?: { readonly copy: boolean }) => W

/** Returns the opener of standalone collections, or of those in the database `database`. */
export function openerOf(network: Network, database: string | false, options: OpenOptions & { readonly client?: boolean }): Opener {
  if (database === false) return (definition) => network.collections.writer(definition, options)
  const { leaseTimeout, ...ofGroup } = options
  const home = network.database(database, ofGroup)
  return (definition, { copy } = { copy: true }) =>
    home.writer(definition, { ...(leaseTimeout !== undefined && { leaseTimeout }), ...(!copy && ({ copy } as object)) })
}

/** Returns the result of a local read, or undefined if its node has yet to catch up. */
export function unlessEarly<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (MosaikError.is(error, 'ERR_OFFLINE')) return undefined
    throw error
  }
}

/**
 * Lets an oracle read a replica at every step, also while it replays its log after a start, or rebuilds its state.
 * The worlds `database` and `releases` check what a program can read then.
 */
export function allowEarlyReads<Handle extends Collection<unknown>>(handle: Handle): Handle {
  const { log } = (handle as unknown as { replica: { log: { allowReads(): void } } }).replica
  Object.defineProperty(log, 'isRebuilding', { value: false })
  log.allowReads()
  return handle
}
