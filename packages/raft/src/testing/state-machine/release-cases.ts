import { isDeepStrictEqual } from 'node:util'
import { differenceOf, haveSameBytes } from '../machine-state.ts'
import { type History, shown, type StateMachineCase } from './harness.ts'

const ADVICE = 'make the change in apply(), under a higher rulesVersion'

/** Test cases for a rollout and a rollback, during which two releases of a machine share a group. */
export const releaseCases: readonly StateMachineCase[] = [
  releaseCase('it has the name and version of the previous release, and no lower rulesVersion', (previous, current) => {
    const [before, now] = [previous.create(), current.create()]
    for (const field of ['name', 'version'] as const)
      if (before[field] !== now[field])
        current.fail(0, `${field} is ${shown(now[field])} instead of ${shown(before[field])}, so the group would start empty`)
    if ((now.rulesVersion ?? 0) < (before.rulesVersion ?? 0))
      current.fail(0, `rulesVersion is ${now.rulesVersion ?? 0}, but was ${before.rulesVersion}`)
  }),
  releaseCase('each release reads the commands of the other', (previous, current) => {
    for (const [i, command] of current.commands.entries()) {
      for (const writer of [previous, current]) {
        const bytes = writer.encode('command', command, i + 1)
        const [before, now] = [previous.decode('command', bytes, i + 1), current.decode('command', bytes, i + 1)]
        if (!isDeepStrictEqual(now, current.through('command', command, i + 1)))
          current.fail(i + 1, `this release reads ${shown(command)} as ${shown(now)}`)
        if (!isDeepStrictEqual(before, previous.through('command', command, i + 1)))
          current.fail(i + 1, `the previous release reads ${shown(command)} as ${shown(before)}`)
      }
    }
  }),
  releaseCase('under the previous rules, replies and states have the bytes of the previous release', compareReleases),
]

export const releaseSnapshotCase: StateMachineCase = releaseCase(
  'a snapshot of the previous release keeps its bytes when it is installed',
  (previous, current) => {
    for (const at of current.points()) compareReleases(previous, current, at)
  },
)

function releaseCase(name: string, run: (previous: History, current: History) => void): StateMachineCase {
  return {
    name,
    needs: 'previous',
    run: (history) => {
      const releases = history.releases()
      if (releases !== undefined) run(...releases)
    },
  }
}

/** Applies the commands to both releases. With `installAt`, this release starts from the other's snapshot after that many. */
function compareReleases(previous: History, current: History, installAt?: number): void {
  const [before, now] = [previous.replica(installAt), current.replica()]
  if (installAt !== undefined) now.install(before.state(installAt), installAt)
  for (let i = installAt ?? 0; ; i++) {
    const difference = differenceOf(now.state(i), before.state(i))
    if (difference !== undefined) current.fail(i, `${difference}; ${ADVICE}`)
    if (i === current.commands.length) return
    const [expected, found] = [before.apply(i), now.apply(i, {}, before.machine.rulesVersion ?? 0)]
    if (!haveSameBytes(current.encode('reply', found, i + 1), previous.encode('reply', expected, i + 1)))
      current.fail(i + 1, `the reply ${shown(found)} has other bytes than the previous release's ${shown(expected)}; ${ADVICE}`)
  }
}
