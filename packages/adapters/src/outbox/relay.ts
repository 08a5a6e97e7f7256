/** Hands committed rows over to the queue. Every node does so without a lock, because the cursor moves in the same transaction. */
import type { Transaction } from '@mosaik/collections'
import type { OutboxCursor } from '@mosaik/collections/internal'
import { sleep } from '@mosaik/core'
import { withoutContext } from '@mosaik/core/internal'
import { hasCode, type OutboxContext } from './context.ts'
import { jobIdOf, PAGE_ROWS, type Row } from './table.ts'
import type { OutboxSql } from './types.ts'

const FIRST_RETRY_MS = 25
const LAST_RETRY_MS = 1_000
/** Shortest time between two reads that other programs' writes cause on the leader. */
const FOLLOW_GAP_MS = 20
/** Bounds of the time for which the cursor must stand still before an overtaken node tries again. */
const GIVE_WAY_MS = { min: 20, max: 1_000 }

/** Returns what adds each row's job, and the reason for each row that does not fit the queue. */
export function prepareJobs({ staging }: OutboxContext, rows: readonly Row[]): PreparedJobs {
  const prepared: PreparedJobs = { adds: new Map(), errors: new Map() }
  for (const row of rows) {
    try {
      if (row.job !== undefined && row.adopted === null) prepared.adds.set(row, staging.prepare(jobIdOf(row), row.job))
    } catch (error) {
      prepared.errors.set(row, (error as Error).message)
    }
  }
  return prepared
}

interface PreparedJobs {
  readonly adds: Map<Row, (tx: Transaction) => void>
  readonly errors: Map<Row, string>
}

export class Relay {
  /** Why the last hand-over has failed. Undefined if it has succeeded. */
  failure: Error | undefined
  readonly #context: OutboxContext
  #running: Promise<void> | undefined
  #isDue = false
  /** Number of rows in the next hand-over. It shrinks while the queue has little room. */
  #limit = PAGE_ROWS
  #leadsSql = (): boolean => false

  constructor(context: OutboxContext) {
    this.#context = context
  }

  wake(): void {
    if (this.#context.signal.aborted) return
    this.#isDue = true
    this.#running ??= withoutContext(() => this.#run())
  }

  async finished(): Promise<void> {
    await this.#running
  }

  /** Looks for rows after each commit while this node leads the SQL group, and so finds those of triggers and HTTP clients. */
  async followLeader(sql: OutboxSql): Promise<void> {
    const { db, signal } = this.#context
    try {
      const { group } = sql
      const { committed } = group
      if (committed === undefined) return
      this.#leadsSql = () => group.isLeader === true
      for (let seen = committed.value; ; await sleep(db.endpoint.clock, FOLLOW_GAP_MS, { signal })) {
        await committed.until((index) => index !== seen && group.isLeader === true, { signal })
        seen = committed.value
        this.wake()
      }
    } catch {
      // The outbox or the group has ended, or the client is that of `openTestSql`. `poll` reports a failed group.
    }
  }

  /** After the outbox has begun to close, one more hand-over takes the jobs that this node has just added. */
  async #run(): Promise<void> {
    const { db, signal } = this.#context
    let retryMs = FIRST_RETRY_MS
    let isLast = false
    while (this.#isDue && !isLast) {
      this.#isDue = false
      isLast = signal.aborted
      try {
        if (await this.#handOver()) this.#isDue = true
        this.failure = undefined
        this.#limit = Math.min(PAGE_ROWS, 2 * this.#limit)
        retryMs = FIRST_RETRY_MS
      } catch (error) {
        this.failure = error as Error
        if (signal.aborted || hasCode(error, 'ERR_CLOSED', 'CLIENT_CLOSED')) break
        this.#isDue = true
        if (this.#limit > 1 && hasCode(error, 'ERR_FULL', 'ERR_TOO_LARGE')) this.#limit >>= 1
        else {
          await sleep(db.endpoint.clock, retryMs, { signal }).catch(() => {})
          retryMs = Math.min(LAST_RETRY_MS, 2 * retryMs)
        }
      }
    }
    this.#running = undefined
  }

  /** Gives the queue the next rows. Returns whether more may be waiting. */
  async #handOver(): Promise<boolean> {
    const { name, db, cursors, table, signal } = this.#context
    if (!cursors.isOnline) await cursors.when.online({ signal })
    const from = cursors.get(name)
    if (from?.isPaused === true) return false
    const began = db.endpoint.clock.monotonic()
    const page = await table.after(from, this.#limit)
    if (page === undefined) return await this.#startOver(from as OutboxCursor).then(() => true)
    const last = page.rows.at(-1)
    if (last === undefined) return false
    const due = page.rows.filter(({ state }) => state === 'open' || state === 'restored')
    const { adds, errors } = prepareJobs(this.#context, due)
    // The mark comes before the cursor passes, so that no sweep takes these rows for removed jobs.
    if (errors.size > 0) await table.reject(errors)
    const { result: isOvertaken } = await db.transaction((tx) => {
      if (tx.in(cursors).get(name)?.token !== from?.token) return true
      for (const add of adds.values()) add(tx)
      tx.in(cursors).set(name, cursorAt(last))
      return false
    })
    if (isOvertaken) await this.#giveWay(db.endpoint.clock.monotonic() - began)
    return isOvertaken || !page.isLast || errors.size > 0
  }

  /**
   * Waits for as long as another node moves the cursor, which takes that node about `handOverMs` each time. Otherwise all busy nodes would
   * read and send the same rows. The leader of the SQL group goes on, because it hears of every commit.
   */
  async #giveWay(handOverMs: number): Promise<void> {
    const { name, db, cursors, signal } = this.#context
    const ms = Math.min(GIVE_WAY_MS.max, GIVE_WAY_MS.min + 2 * handOverMs)
    let seen: string | undefined
    while (!signal.aborted && !this.#leadsSql() && cursors.get(name)?.token !== seen) {
      seen = cursors.get(name)?.token
      await sleep(db.endpoint.clock, ms, { signal }).catch(() => {})
    }
  }

  /** The outbox never deletes the cursor's row, so without it one of the two groups may have gone back in time. */
  async #startOver(lost: OutboxCursor): Promise<void> {
    const { name, cursors, table, warn } = this.#context
    if ((await cursors.fetch(name))?.token !== lost.token) return
    const isQueueRestored = lost.seq === 0 // see `prepareOutboxRewind`
    const cause = isQueueRestored ? 'the queue was restored' : 'its last row is gone, after a restore of SQL or a deletion'
    warn(`hands its unfinished jobs over again, because ${cause}`)
    let next: Row | undefined
    if (lost.saved === undefined) await table.markRestored(isQueueRestored)
    else next = await table.rewind(lost.saved)
    await cursors.update(name, (cursor) => (cursor?.token === lost.token ? next && cursorAt(next) : cursor))
  }
}

const cursorAt = ({ seq, token, since }: Row): OutboxCursor => ({ seq, token, since })
