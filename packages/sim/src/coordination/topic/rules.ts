import { HOLDING_COUNTS } from '../harness/holdings.ts'
import type { CoordinationRun } from '../harness/run.ts'

/** The invariants of the `topic` simulation, and the guarantee that each one checks. */
export const TOPIC_RULES = {
  'one-log': 'a position has the same entry on every member of a lineage, and no entry is there twice (TopicEntry.position)',
  'appends-stay': 'an entry stays until retention drops it, also across a merge (TopicWriter.append)',
  'reads-have-no-gaps': 'read() yields consecutive entries or reports `missed`, and rejects only when its lineage ends (TopicReader.read)',
  'retention-holds': 'entries go while a limit is exceeded: never early, and at most 1 s late (Retention)',
  'consumers-skip-nothing': 'a cursor gets every entry at least once and in order, also across a merge (TopicWriter.consume)',
  'repeats-have-reasons': 'an entry comes again only after a throw, a seek, a lost lease or a merge (TopicWriter.consume)',
  'cursors-are-not-overrun': 'the default limit refuses appends, and drops no entry ahead of a cursor (TopicOptions.retention)',
  'cursors-advance': 'one consumer of a cursor is active, and stores the cursor within 1 s (TopicWriter.consume)',
} as const

/** The situations that the `topic` simulation counts. */
export const TOPIC_COUNTS = [
  'appends',
  'repeated ids',
  'entries moved by a merge',
  'reads superseded',
  'entries dropped by age',
  'entries dropped by number',
  'deliveries',
  'deliveries with missed entries',
  'deliveries after a throw',
  'deliveries repeated after a fault',
  'cursors handed over',
  'seeks',
  'bursts of large appends',
  'appends refused for a cursor',
  ...HOLDING_COUNTS,
] as const

export type TopicRun = CoordinationRun<keyof typeof TOPIC_RULES, (typeof TOPIC_COUNTS)[number]>
