import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { playRestore } from './restored-faults.ts'

it.each(Array.from({ length: sized(2, 50) }, (_, i) => i + 2))(
  'gives each job one effect after a whole restore, with the seed %d',
  async (seed) => {
    const { calls, orders, effects, backupBeganAt, restoreEndedAt } = await playRestore(seed)
    // The restore may undo what a call has done between the start of the backup and its own end.
    const stands = ({ sentAt }, endedAt = NaN) => endedAt < backupBeganAt || (sentAt > restoreEndedAt && endedAt >= sentAt)
    const removed = calls.filter((call) => stands(call, call.removedAt))
    const due = calls.filter((call) => !call.isCancelled && (stands(call, call.acknowledgedAt) || orders.has(call.n)))
    expect(removed.length).toBeGreaterThan(0)
    expect(due.length).toBeGreaterThan(10)
    expect({
      doubled: effects.filter((n, i) => effects[i - 1] === n),
      lost: due.filter(({ n }) => !effects.includes(n)),
      returned: removed.filter(({ n }) => effects.includes(n)),
      withoutOrder: effects.filter((n) => calls[n].way === 'toAdd' && !orders.has(n)),
    }).toEqual({ doubled: [], lost: [], returned: [], withoutOrder: [] })
  },
)
