import { isDeepStrictEqual } from 'node:util'
import type { GroupsSim, RegisterCall, RegisterInvariant } from '../world/groups-sim.ts'
import { changesIn } from '../world/histories.ts'
import type { MemberRun } from '../world/members-sim.ts'
import type { Applied } from '../world/oracle.ts'
import { type Drop, Volumes } from '../world/volumes.ts'

/**
 * Judges each acknowledged change that the group lacks in the end. It must be in a directory that the operator has moved away in a
 * reported conflict, or be lost in one of the three ways that the manual names:
 * - No other volume had it when its own were restored.
 * - No replica with it knew that it was committed, or each learnt that in the last second before it stopped.
 * - The other side has repeated the term of that replica's last committed entry, and no longer has a hash for its index.
 */
export const restoredVolumes: RegisterInvariant = {
  name: 'restores-undo-nothing',
  rule: 'a member on disk never gives up entries that it knows to be committed (docs/lost-disks.md, volumes from snapshots)',
  watch: (sim, fail) => {
    if (sim.plan.onDisk?.restores !== true) return {}
    const volumes = new Volumes(sim)
    const judge = (id: number, missing: string): void => {
      if (volumes.isMovedAway(id)) return sim.tally('changes on a side that the operator has given up')
      const drops = volumes.drops.get(id) ?? []
      const wrong = drops.find((drop) => excuseOf(drop) === undefined)
      if (wrong !== undefined)
        return fail(`${missing}: ${wrong.run.name} knew it to be committed, and dropped it at ${(wrong.at / 1000).toFixed(3)}`)
      if (!volumes.undone.has(id) && drops.length === 0) return fail(`${missing}, although no restored volume had it`)
      sim.tally(`lost changes ${drops.map(excuseOf).at(-1) ?? 'that no other volume had'}`)
    }
    return {
      ...volumes.probe(),
      end: () => {
        const [member] = sim.runsOf(0)
        const changes = [...changesIn(member && volumes.stateOf(member))].toReversed()
        const problem = problemOf(sim, changes)
        if (problem !== undefined) return fail(`the final state ${problem}`)
        const kept = new Set(changes.map(({ change }) => change.id))
        for (const { run, kind, state, change } of sim.calls)
          if (state === 'done' && kind !== 'feed' && !kept.has(change.id))
            judge(change.id, `change ${change.id}, acknowledged at ${run.name}, is missing`)
      },
    }
  },
}

function excuseOf({ isKnown, isIndistinct }: Drop): string | undefined {
  if (!isKnown) return 'beyond a known commit index'
  return isIndistinct ? 'of a log that nothing could tell apart' : undefined
}

/** Describes a change that is repeated, out of its caller's order, or not as its call has reported it. */
function problemOf(sim: GroupsSim, changes: readonly Applied[]): string | undefined {
  const newest = new Map<MemberRun, number>()
  for (const { change, entry, reply } of changes) {
    const call = sim.callOf(change.id) as RegisterCall
    const before = newest.get(call.run) ?? 0
    newest.set(call.run, change.id)
    if (change.id <= before) return `has change ${change.id} of ${call.run.name} after the same caller's change ${before}`
    if (call.state === 'lost') return `has change ${change.id}, which ${call.run.name} has reported as never sent`
    if (call.state === 'done' && call.kind !== 'feed' && (call.index !== entry.index || !isDeepStrictEqual(call.reply, reply)))
      return `has change ${change.id} with another index or reply than ${call.run.name} has returned`
  }
  return undefined
}
