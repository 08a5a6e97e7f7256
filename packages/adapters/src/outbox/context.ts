import type { Database, MapWriter, WorkQueueWriter } from '@mosaik/collections'
import type { JobStaging, OutboxCursor } from '@mosaik/collections/internal'
import type { Endpoint } from '@mosaik/core'
import type { JobTable } from './table.ts'

const WARNING_GAP_MS = 60_000

/** What the parts of one outbox share. */
export interface OutboxContext {
  /** The queue's name in the table and among the cursors. */
  readonly name: string
  readonly db: Database
  readonly queue: Pick<WorkQueueWriter<unknown, unknown>, 'fetchCounts' | 'retry'>
  readonly staging: JobStaging
  readonly cursors: MapWriter<string, OutboxCursor>
  readonly table: JobTable
  /** Aborts when the outbox or its database begins to close. */
  readonly signal: AbortSignal
  /** Logs `text` after the outbox's name, at most once a minute. */
  readonly warn: (text: string, ...values: unknown[]) => void
}

export function throttledWarnings({ clock, logger }: Endpoint, name: string): OutboxContext['warn'] {
  const warnedAt = new Map<string, number>()
  return (text, ...values) => {
    if (clock.monotonic() < (warnedAt.get(text) ?? -Infinity) + WARNING_GAP_MS) return
    warnedAt.set(text, clock.monotonic())
    // The report of a node leaves out the value of a `%j`, and the database may have a secret.
    logger.warn(`the outbox of %j ${text}`, name, ...values)
  }
}

export const hasCode = (error: unknown, ...codes: readonly string[]): boolean => codes.includes(`${(error as { code?: string })?.code}`)
