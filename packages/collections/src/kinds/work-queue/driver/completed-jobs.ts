import type { MemberReplica } from '../../../host/replica.ts'
import { wallTime } from '../../../host/time/lease-keeper.ts'
import { ENTRY_BYTES } from '../../../machine/machine.ts'
import { stateLabel } from '../logic/job-index.ts'
import { DEFAULT_RETENTION } from '../logic/settings.ts'
import type { WorkQueueState } from '../machine/state.ts'

/** Maximum number of jobs that one command removes. */
const BATCH = 1_000

/**
 * Makes the leader remove the oldest completed jobs while room is short, if the queue has the default of `retention.bytes`.
 * A completed job keeps its data, so a backlog that has drained would otherwise keep the node full for an hour.
 */
export function shedCompletedJobs(replica: MemberReplica<WorkQueueState<unknown, unknown>>): void {
  const { queue } = replica.machine.state
  let isRemoving = false
  let hasWarned = false
  const review = (): void => {
    if (isRemoving || !replica.isLeading || queue.retention[1] !== DEFAULT_RETENTION[1] || !queue.hasLevel2) return
    let bytes = queue.index.bytes.completed + ENTRY_BYTES * queue.index.count('completed')
    const spare = replica.host.memory.spareBytes(replica.log, bytes)
    if (bytes <= spare) return
    const ids: string[] = []
    for (const job of queue.index.byOrder.values(stateLabel('completed'))) {
      bytes -= job.bytes + ENTRY_BYTES
      // Removing more than the excess saves a command for each further completion.
      if (ids.push(job.id) === BATCH || bytes <= spare / 2) break
    }
    if (!hasWarned) replica.warn('room is short, so completed jobs are removed early; set `retention.bytes` to keep them, or add memory')
    isRemoving = hasWarned = true
    replica.execute('removeMany', [ids, 'completed', null, wallTime(replica.clock)]).then(
      () => ((isRemoving = false), review()),
      () => (isRemoving = false), // the next change tries again
    )
  }
  replica.listen(review)
}
