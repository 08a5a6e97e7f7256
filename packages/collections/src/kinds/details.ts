/** Describes the state of Locks, WorkQueues and Topics for operators. Each function lists at most `limit` requests or cursors. */
import type { LocksState } from './locks/state.ts'
import type { TopicState } from './topic/state.ts'
import type { CollectionDetails } from '../types/details.ts'
import type { CollectionKind } from '../machine/types.ts'
import { queueDetails } from './work-queue/driver/queue-driver.ts'

const DETAILS: Partial<Record<CollectionKind, (state: never, limit: number) => CollectionDetails>> = {
  locks: lockDetails,
  'work-queue': queueDetails,
  topic: topicDetails,
}

export function machineDetailsOf(kind: CollectionKind, state: unknown): { readonly details?: (limit: number) => CollectionDetails } {
  const describe = DETAILS[kind]
  return describe === undefined ? {} : { details: (limit) => describe(state as never, limit) }
}

function lockDetails({ table }: LocksState, limit: number): CollectionDetails {
  // The oldest requests include the holders that the listed waiters wait for, since a lock is granted in order.
  const oldest = Iterator.from(table.requests.values()).take(limit)
  const byLock = Map.groupBy(oldest, ({ name }) => name)
  const requests = [...byLock.values()]
    .flat()
    .map(({ name, peer, mode, grant }) => ({ lock: name, peer, mode, ...(grant && { token: grant.token }) }))
  return { locks: { holding: table.held, waiting: table.requests.size - table.held, requests } }
}

function topicDetails<T>(state: TopicState<T>, limit: number): CollectionDetails {
  const { start, end } = state.log
  const all = [...state.listCursors()].sort((a, b) => a.position - b.position)
  const lagOf = (position: number): number => Math.max(0, end - position)
  const cursors = all
    .slice(0, limit)
    .map(({ name, position, peer }) => ({ name, position, lag: lagOf(position), ...(peer && { consumer: peer }) }))
  const appendedAt = end > start ? state.log.timeAt(end - 1) : undefined
  return {
    topic: {
      start,
      end,
      ...(appendedAt !== undefined && { appendedAt }),
      cursorCount: all.length,
      maxLag: lagOf(all[0]?.position ?? end),
      cursors,
    },
  }
}
