import type { MapEvent, MapWriter } from '@mosaik/node'
import type { CoordinationMember } from '../harness/member.ts'
import type { CoordinationRun } from '../harness/run.ts'

/** The invariants of the `map` simulation, and the guarantee that each one checks. */
export const MAP_RULES = {
  'transactions-are-atomic': 'a transaction applies its writes once and together, if all that it has read is true (MapWriter.transaction)',
  'reads-are-current': 'the reads of a transaction were current at one moment during the call (MapWriter.transaction)',
  'conflicts-are-reported':
    'in a merge, a transaction of the ended lineage gives way, and no value is lost unreported (docs/reference/partitions.md)',
  'writes-keep-order': 'the writes of one node take effect in the order of their calls, also in a batch (MapWriter.set)',
  'increments-add-up': 'each increment is added exactly once, also across a merge (MapWriter.increment)',
  'never-early': 'an entry stays until its `ttl` is over, and one without a lifetime stays (Lifetime)',
  'at-most-1s-late': 'an entry expires at most 1 s late while there is a leader (Lifetime.ttl)',
  'owners-keep-entries': 'a handle that is back inserts its leased entries again, except those that it removed (Lifetime.lease)',
  'watches-tell-all': 'a watch yields each write as one event, or a reset when it cannot continue without a gap (MapReader.watch)',
} as const

/** The situations that the `map` simulation counts. */
export const MAP_COUNTS = [
  'transactions',
  'transactions run again',
  'read-only transactions',
  'bursts on a hot key',
  'writes that shared a version',
  'displaced values',
  'increments',
  'increments in a fork',
  'expired entries',
  'entries that expired after an interruption',
  'changed lifetimes',
  'entries ended with their owner',
  'leased entries inserted again',
  'watches continued',
  'watches reset',
] as const

export type MapRun = CoordinationRun<keyof typeof MAP_RULES, (typeof MAP_COUNTS)[number]>
export type MapMember = CoordinationMember<MapWriter<string, number>>
export type ShownMap = ReadonlyMap<string, number>

/** One event of a member's watch of the whole Map, with the states around it. */
export interface MapStep extends MapEvent<string, number> {
  readonly member: MapMember
  readonly before: ShownMap
  readonly after: ShownMap
  /** Whether no member has reported this version before. */
  readonly isNews: boolean
}

/** The clients and checks of one feature of Map. Each feature uses keys of its own. */
export interface MapFeature {
  start(member: MapMember): void
  onStep(step: MapStep): void
  check?(members: readonly MapMember[]): void
  conclude?(state: ShownMap): void
}
