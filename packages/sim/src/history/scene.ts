import type { ArchiverHost } from './archiver.ts'
import type { HistoryRun } from './run.ts'
import type { ShopService } from './service.ts'

/** All parts of one seed. */
export interface HistoryScene {
  readonly run: HistoryRun
  readonly service: ShopService
  readonly archiver: ArchiverHost
  /** A real directory for the replays of SQLite. */
  readonly scratch: string
}
