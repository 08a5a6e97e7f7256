import { sleep } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import { stateLabel } from '../logic/job-index.ts'
import { isSelected } from '../logic/job.ts'
import type { WorkQueueState } from '../machine/state.ts'
import type { Committed } from '../../../types/collection.ts'
import type { JobState } from '../types.ts'
import type { Replica } from '../../../host/replica.ts'

/** Number of jobs that one step looks at. A command with that many of the longest ids stays below its size limit. */
const STEP = 1_024

export interface BulkWrite {
  readonly states: readonly JobState[]
  /** Wall-clock time before which the jobs have finished, ms. Null selects all jobs in `states`. */
  readonly before: number | null
  readonly limits: CallOptions
  /** Sends one command, which checks each job again and returns the number that it has changed. */
  send(ids: readonly string[], state: JobState): Promise<Committed<number>>
}

/**
 * Changes the jobs that are selected when the call begins. It takes many short commands, so that it never blocks the
 * members, and it visits each job once, so that it ends although retried jobs fail again.
 */
export async function writeInBulk(replica: Replica<WorkQueueState<unknown, unknown>>, write: BulkWrite): Promise<Committed<number>> {
  await replica.log.read(write.limits)
  const jobs = replica.machine.state.queue.index.byOrder.clone()
  let total: Committed<number> = { version: replica.version, result: 0 }
  for (const state of write.states) {
    let ids: string[] = []
    let left = jobs.count(stateLabel(state))
    for (const job of jobs.values(stateLabel(state))) {
      if (isSelected(job, state, write.before)) ids.push(job.id)
      if (--left % STEP > 0) continue
      if (ids.length === 0) await sleep(replica.clock, 0, write.limits)
      else {
        const { version, result } = await write.send(ids, state)
        total = { version, result: total.result + result }
        ids = []
      }
    }
  }
  return total
}
