import { warnWhenLate } from '@mosaik/core'
import type { Discovery } from '@mosaik/discovery'
import type { GroupMember } from './member.ts'

/** Warns whenever a member has had no leader for long, and says what is missing. Returns what ends it. */
export function watchLeader(member: GroupMember, { catalog, endpoint }: Discovery): () => void {
  const { leader } = member.outlook
  let stop = (): void => {}
  const look = (): void => {
    stop()
    stop =
      leader.value !== undefined
        ? () => {}
        : warnWhenLate({
            ...{ clock: endpoint.clock, logger: endpoint.logger },
            isAlone: () => member.outlook.lineage === undefined && catalog.value.size === 0,
            what: () => `${member.init.title} waits: ${member.missing()}`,
          })
  }
  const leave = leader.listen(look)
  look()
  return () => {
    leave()
    stop()
  }
}
