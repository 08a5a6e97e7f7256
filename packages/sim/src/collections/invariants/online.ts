import { versionOf } from '../actors/client.ts'
import type { CollectionInvariant } from '../world/collections-sim.ts'
import { inWords, isPast } from './states.ts'

/**
 * Checks that a collection handle is up to date when it comes online. The handle must then have every write that
 * succeeded before the handle went offline.
 *
 * It may lack later writes. To catch up, the handle asks for the group's log position and waits until it has reached
 * that position. The group may commit further writes during the wait.
 */
export const onlineIsCurrent: CollectionInvariant = {
  name: 'online-is-current',
  rule: 'a handle that comes online has all earlier writes (CollectionConditions.online)',
  watch: (sim, fail) => ({
    onOnline: (reading, since) => {
      const { run } = reading
      for (const call of sim.calls) {
        const version = versionOf(call)
        if (version === undefined || call.endedAt >= since || call.run.plan !== run.plan) continue
        const write = run.oracle.placeOf(call)
        if (write === undefined || run.lineage === undefined || !run.oracle.isCommittedIn(run.lineage, write.entry)) continue
        if (!isPast(run, version, reading.version))
          fail(
            `${run.name} came online at version ${inWords(reading.version)}, but lacks the earlier write ${call.change.method} ${call.change.id} of version ${inWords(version)}`,
          )
      }
    },
  }),
}
