import type { Suite } from './sheet.ts'
import { ADAPTER_SUITES } from './suites/adapters.ts'
import { COLLECTION_SUITES } from './suites/collections.ts'
import { DATABASE_SUITES } from './suites/databases.ts'
import { EXPIRY_SUITES } from './suites/expiry.ts'
import { HISTORY_SUITES } from './suites/history.ts'
import { LOCK_SUITES } from './suites/locks.ts'
import { MAP_SUITES } from './suites/maps.ts'
import { PROGRAM_SUITES } from './suites/programs.ts'
import { READ_KEY_SUITES } from './suites/read-keys.ts'
import { READER_SUITES } from './suites/readers.ts'
import { SQL_SUITES } from './suites/sql.ts'
import { STREAM_SUITES } from './suites/streams.ts'
import { TOPIC_SUITES } from './suites/topics.ts'
import { VALUE_SUITES } from './suites/values.ts'
import { WORK_QUEUE_SUITES } from './suites/work-queues.ts'

export const SUITES: readonly Suite[] = [
  ...MAP_SUITES,
  ...EXPIRY_SUITES,
  ...READER_SUITES,
  ...COLLECTION_SUITES,
  ...VALUE_SUITES,
  ...WORK_QUEUE_SUITES,
  ...TOPIC_SUITES,
  ...LOCK_SUITES,
  ...DATABASE_SUITES,
  ...STREAM_SUITES,
  ...ADAPTER_SUITES,
  ...SQL_SUITES,
  ...READ_KEY_SUITES,
  ...PROGRAM_SUITES,
  ...HISTORY_SUITES,
]
