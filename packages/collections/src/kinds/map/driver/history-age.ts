import { Alarm } from '@mosaik/core/internal'
import type { LocalCopy } from '../../../host/local-copy.ts'
import type { HistoryBudget } from '../logic/history.ts'

/** A change leaves the history after one to two of these periods, ms. */
const AGE_MS = 3_600_000

/** Keeps removed values from staying in the history of Maps that are rarely written. `root` is the replica of the whole machine. */
export function limitHistoryAge(root: Pick<LocalCopy<unknown>, 'clock' | 'signal'>, budget: HistoryBudget): void {
  let earlier = 0
  const alarm: Alarm = new Alarm(root.clock, root.signal, () => {
    while (budget.writes.length > budget.added - earlier) budget.writes.shift()?.forgetOldest()
    earlier = budget.added
    alarm.ringBy(root.clock.monotonic() + AGE_MS)
  })
  alarm.ringBy(root.clock.monotonic() + AGE_MS)
}
