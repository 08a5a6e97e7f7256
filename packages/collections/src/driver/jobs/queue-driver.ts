import { mapWatch } from '@mosaik/core'
import { JOB_STATES } from '../../logic/jobs/job.ts'
import type { WorkQueueState } from '../../machines/jobs/state.ts'
import type { CollectionReplica } from '../replica.ts'
import { CronDriver } from './cron.ts'

type QueueReplica = CollectionReplica<WorkQueueState<unknown, unknown>>

/** Shortest time between two warnings about skipped times of schedules, ms. */
const WARNING_GAP_MS = 60_000

/** Starts what every replica of a WorkQueue does, whichever handles it has: its metrics, and the leader's duties. */
export function driveQueue(replica: QueueReplica): void {
  const { queue } = replica.machine.state
  const gauges = JOB_STATES.map((state) => ({ state, gauge: replica.metrics.gauge('jobs', { state }) }))
  replica.listen(() => {
    for (const { state, gauge } of gauges) gauge.set(queue.index.count(state))
  })
  warnOfSkippedTimes(replica)
  pauseUnreachableWorkers(replica)
  void new CronDriver(replica)
}

function warnOfSkippedTimes(replica: QueueReplica): void {
  let warnedAt = -Infinity
  replica.machine.state.queue.onSkipped = ({ name, capacity }) => {
    if (!replica.group.isLeader || replica.clock.monotonic() - warnedAt < WARNING_GAP_MS) return
    warnedAt = replica.clock.monotonic()
    replica.logger.warn(
      'collection %s: a schedule has skipped a time, because the queue is at its capacity of %d jobs; start workers, remove failed jobs, or raise `capacity`\nschedule: %j',
      replica.publicName,
      capacity,
      name,
    )
  }
}

/**
 * Makes the leader withhold jobs from workers that it cannot reach. A dead worker would otherwise get jobs until its
 * lease ends, and each of them would lose that time and an attempt. A worker that is alive registers again.
 */
function pauseUnreachableWorkers(replica: QueueReplica): void {
  const { group, peer } = replica
  const { workers } = replica.machine.state.queue
  const pause = (): void => {
    const reachable = new Set([peer, ...group.bonds.value.map(({ peerId }) => peerId)])
    for (const worker of workers.byId.values()) {
      // If the command fails, the end of the worker's lease has the same effect.
      if (worker.places > 0 && !reachable.has(worker.peer)) replica.execute('pause', [worker.id]).catch(() => {})
    }
  }
  replica.whileLeading((signal) => {
    const bonds = mapWatch(group.bonds, pause)
    signal.addEventListener('abort', () => bonds.close())
  })
}
