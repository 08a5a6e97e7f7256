/** The leader discards a staged file whose restore has ended without replacing the database. */
import { type Endpoint, sleep } from '@mosaik/core'
import { withoutContext } from '@mosaik/core/internal'
import type { SqlClient } from '../types.ts'
import type { SqlCalls } from './calls.ts'
import type { Staging } from './staging.ts'

/** Interval at which a restore shows that it is alive, ms. */
export const RESTORE_BEAT_MS = 3_000
/** Time without a command of the restore after which it counts as gone, ms. It is counted in polls, and only while this member leads. */
export const ABANDONED_MS = 20_000
const POLL_MS = 1_000
/** Pause between two commands that discard parts, ms. It limits the pages that one checkpoint must give back. */
const DISCARD_MS = 100
const ABANDONED = 'the restore of the SQL client %s has sent nothing for %d ms, so its staged file is discarded; the database is unchanged'

export function discardAbandoned(staging: Staging, calls: SqlCalls, endpoint: Endpoint, group: Pick<SqlClient['group'], 'leader'>): void {
  const { clock, logger } = endpoint
  let isWatching = false
  const watch = async (): Promise<void> => {
    let seen = ''
    let silentMs = 0
    for (let { owner } = staging; owner !== undefined; owner = staging.owner) {
      const heard = `${owner.commands} ${owner.client}`
      const isLeader = group.leader === endpoint.id
      silentMs = isLeader && heard === seen ? silentMs + POLL_MS : 0
      seen = heard
      if (silentMs === ABANDONED_MS) logger.warn(ABANDONED, owner.client, ABANDONED_MS)
      const isDue = isLeader && (owner.hasGivenUp || silentMs >= ABANDONED_MS)
      if (isDue)
        await calls
          .send({ type: 'discard', writer: { client: owner.client, number: 0 } })
          .catch((error: Error) => logger.debug('a staged file stays for now: %s', error.message))
      await sleep(clock, isDue ? DISCARD_MS : POLL_MS)
    }
    isWatching = false
  }
  staging.onStaged = () => {
    if (isWatching) return
    isWatching = true
    void withoutContext(watch)
  }
}
