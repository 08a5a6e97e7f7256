import type { Clock, Logger } from '@mosaik/core'
import { logOnly } from '@mosaik/core/internal'
import type { GuardedConnection } from '../../driver/connection.ts'
import { withoutLiterals } from '../../logic/sql-text.ts'

const SLOW_MS = 1_000
const MAX_CHARACTERS = 200

/** Logs the statements that block a member. */
export class SlowStatements {
  static readonly #ofConnection = new WeakMap<GuardedConnection, SlowStatements>()
  readonly #clock: Clock
  readonly #logger: Logger

  static of(connection: GuardedConnection): SlowStatements | undefined {
    return SlowStatements.#ofConnection.get(connection)
  }

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  watch(connection: GuardedConnection): void {
    SlowStatements.#ofConnection.set(connection, this)
  }

  /** Returns the value for `end`. */
  begin(): number {
    return this.#clock.monotonic()
  }

  end(sql: string, began: number): void {
    const ms = this.#clock.monotonic() - began
    if (ms <= SLOW_MS) return
    const line = withoutLiterals(sql)
      .replaceAll(/[\s\p{Cc}]+/gu, ' ')
      .trim()
    // Every node can read reports, so they do not show even the names of tables and columns.
    this.#logger.warn(
      'a SQL statement has blocked this replica for %d ms; add an index for it, or split its work: %s',
      Math.round(ms),
      logOnly(line.length > MAX_CHARACTERS ? `${line.slice(0, MAX_CHARACTERS).toWellFormed()}…` : line),
    )
  }
}
