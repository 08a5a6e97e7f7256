import type { Clock, WatchSource } from '@mosaik/core'
import type { Group, Member } from '@mosaik/raft'

const IDLE_MS = 60_000
/** Time after the last call in which the voters may still change, as when a newcomer gets its vote, ms. */
const LAST_CHANGE_MS = 30_000

export const REST_RULE = 'without calls and faults, the voters of a group stop changing (docs/protocol/groups.md, voters)'

export type RestingGroup = Pick<Group<never, never, never, never>, 'members'>

/**
 * Waits for a minute in which no member sees its voters change. Resolves with a description of the first change that
 * comes too late, if there is one. It polls nothing, because every seed pays for this minute.
 */
export async function awaitIdleMinute(clock: Clock, groups: readonly RestingGroup[]): Promise<string | undefined> {
  const { promise, resolve } = Promise.withResolvers<string | undefined>()
  const began = clock.monotonic()
  let cancel = clock.after(IDLE_MS, () => resolve(undefined))
  const stops = groups.map((group) => {
    let voters = voterNames(group)
    return (group.members as WatchSource<readonly Member[]>).listen(() => {
      const [before, ms] = [voters, Math.round(clock.monotonic() - began)]
      voters = voterNames(group)
      if (voters === before) return
      cancel()
      if (ms > LAST_CHANGE_MS) resolve(`after ${ms} idle ms, the voters changed from ${before} to ${voters}`)
      else cancel = clock.after(IDLE_MS, () => resolve(undefined))
    })
  })
  return promise.finally(() => stops.forEach((stop) => stop()))
}

function voterNames({ members }: RestingGroup): string {
  const voters = members.value.filter(({ standing }) => standing === 'voter')
  return voters
    .map(({ peerId }) => peerId.slice(-6))
    .sort()
    .join(' ')
}
