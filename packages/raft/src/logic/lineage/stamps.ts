import { appendOwn } from '../replication/append.ts'
import { STAMPS_SESSION } from '../entry.ts'
import type { State } from '../state.ts'

/** Whether this member's machine merges states, and its state has no stamps for that yet. */
export function lacksStamps({ holdings }: State): boolean {
  return holdings?.mergesStates === true && !holdings.hasStamps
}

/**
 * Appends the entry from which all members record stamps, if this leader's state has none. That is the case in a new
 * group, and in one that starts on stores of format 1 or 2.
 */
export function beginStamps(s: State): void {
  const { leading } = s
  if (leading === undefined || !lacksStamps(s) || leading.stampsIndex !== undefined) return
  if (leading.transfer !== undefined || s.log.yieldIndex !== undefined) return
  // An earlier leader may have appended the entry already.
  if (leading.start > 1 && s.applied < leading.start) return
  leading.stampsIndex = appendOwn(s, { kind: 'session-expire', session: STAMPS_SESSION })
}

/**
 * Asks the leader for that entry, if this follower has reached the leader's term without stamps. Only some stores lack
 * them if a group was stopped halfway through an upgrade from format 2. A leader appends the entry at most once.
 */
export function requestStamps(s: State): void {
  if (s.leader === undefined || !lacksStamps(s)) return
  // A founder's entry has index 2.
  if (s.applied < Math.max(2, s.applying) || s.log.termAt(s.applied) !== s.term) return
  const data = { kind: 'session-expire', session: STAMPS_SESSION } as const
  s.out.send(s.leader, { type: 'forward', proposals: [{ id: 0, data, again: true }] }, 'nothing')
}
