import type { QueueState } from './queue-state.ts'
import type { Scheduler, StoredJob } from './records.ts'

// A *slot* is a time at which a scheduler's job is due. Each scheduler has one *upcoming* job, whose start adds the next.

export function schedulerOf(q: QueueState, id: string | undefined): Scheduler | undefined {
  return id === undefined ? undefined : q.read<Scheduler>('scheduler', id)
}

export function saveScheduler(q: QueueState, scheduler: Scheduler): void {
  q.put(q.key('scheduler', scheduler.id), JSON.stringify(scheduler))
}

export function slotId(schedulerId: string, slot: number): string {
  return `repeat:${schedulerId}:${slot}`
}

export function isUpcoming(q: QueueState, job: StoredJob): boolean {
  const scheduler = schedulerOf(q, job.scheduler)
  return scheduler !== undefined && job.id === slotId(scheduler.id, scheduler.next)
}
