/** The one periodic read of an outbox. It finds the rows of which this node has not heard, feeds the sweep, and informs operators. */
import { sleep } from '@mosaik/core'
import { logOnly, metricsScope, reasonOfError } from '@mosaik/core/internal'
import { hasCode, type OutboxContext } from './context.ts'
import type { Relay } from './relay.ts'
import { RowSweep } from './sweep.ts'
import { LATE_ROW_MS, type Survey } from './table.ts'

const POLL_MS = 5_000

/** Runs until the outbox or its SQL group closes. Never rejects. */
export async function poll(context: OutboxContext, relay: Relay): Promise<void> {
  const { name, db, cursors, staging, table, signal, warn } = context
  const { clock } = db.endpoint
  const metrics = metricsScope(db.endpoint.metrics)
  const waiting = metrics.gauge('mosaik.outbox.waiting', { queue: name })
  const rejected = metrics.gauge('mosaik.outbox.rejected', { queue: name })
  const waitSeconds = metrics.gauge('mosaik.outbox.wait_seconds', { queue: name })
  const sweep = new RowSweep(context)
  let isSweeping = false
  const onSweepFailure = (error: unknown): void => {
    sweep.forget()
    if (!signal.aborted) warn('cannot compare its rows with the queue, and tries again every 5 s: %s', logOnly(error))
  }
  // A client's copy of the cursor has not arrived before this, so every row would seem to wait.
  await Promise.race([cursors.when.online({ signal }), sleep(clock, POLL_MS, { signal })]).catch(() => {})
  for (; !signal.aborted; await sleep(clock, POLL_MS, { signal }).catch(() => {})) {
    try {
      const cursor = cursors.get(name)
      if (cursor?.isPaused === true) continue // all rows would seem to wait
      const canSweep = cursor !== undefined && cursors.isOnline && !isSweeping
      const survey = await table.survey(cursor, sweep.after)
      if (signal.aborted) break
      waiting.set(survey.waiting)
      rejected.set(survey.rejected)
      waitSeconds.set(survey.waitMs / 1_000)
      staging.report({ waiting: survey.waiting, rejected: survey.rejected, waitMs: survey.waitMs })
      warnOfBacklog(context, survey, relay.failure)
      warnOfUnknownQueues(context, survey.untouched)
      if (survey.isBehind) relay.wake()
      if (canSweep) {
        isSweeping = true
        void sweep
          .run(cursor, survey)
          .catch(onSweepFailure)
          .finally(() => (isSweeping = false))
      }
    } catch (error) {
      if (signal.aborted || hasCode(error, 'ERR_CLOSED')) break
      warn('cannot read the table mosaik_jobs, and tries again every 5 s: %s', logOnly(error))
      // A migration has dropped the table, or a restore has brought a database without it. The next read reports a failure.
      if (reasonOfError(error) === 'no-such-table') await table.create().catch(() => {})
    }
  }
  metrics.close()
  staging.report(undefined)
}

function warnOfBacklog({ cursors, warn }: OutboxContext, { waiting, rejected, waitMs, error }: Survey, failure: Error | undefined): void {
  if (waitMs > LATE_ROW_MS) {
    const cause = cursors.isOnline ? (failure ?? 'rows arrive faster than it takes them') : 'its database is offline'
    warn('has %d jobs that the queue has not taken, the first for %d s: %s', waiting, Math.round(waitMs / 1_000), logOnly(cause))
  }
  if (rejected > 0)
    warn(
      "has %d jobs that are not valid for the queue; correct or delete the rows of mosaik_jobs whose state is 'rejected': %s",
      rejected,
      logOnly(error),
    )
}

/** A queue without a cursor has never been given a row. */
function warnOfUnknownQueues({ name, cursors, warn }: OutboxContext, untouched: readonly string[]): void {
  const unknown = untouched.find((other) => other !== name && !cursors.has(other))
  if (cursors.isOnline && unknown !== undefined)
    warn('shares mosaik_jobs with rows for the queue %j, which no outbox takes; correct their column queue, or open that outbox', unknown)
}
