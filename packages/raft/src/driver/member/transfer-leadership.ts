import { MosaikError, type PeerId } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import type { Member, MemberStatus } from '../../types.ts'
import type { DriverContext } from '../context.ts'
import { statusOf } from '../status/members.ts'

const TRANSFER_TIMEOUT_MS = 15_000

/**
 * Transfers leadership to `to`, and resolves when the new leader is known. If `to` is undefined, any other voter may
 * become the leader. The request is sent repeatedly, since it is lost if the leader changes meanwhile.
 *
 * Throws `ERR_TIMEOUT`. Throws `ERR_INVALID_OPTION` as soon as `to` is known to be an observer.
 */
export async function transferAndWait(to: PeerId | undefined, context: DriverContext): Promise<void> {
  const { clock, settings } = context.env
  const { leader } = context.view
  const before = leader.value
  const isDone = (now: PeerId | undefined): boolean => now !== undefined && (to === undefined ? now !== before : now === to)
  // The request also keeps the leadership where it is.
  if (isDone(before)) return context.incarnation?.runner.submit({ type: 'transfer', to })
  const hopeless = new AbortController()
  let cancel = (): void => {}
  const ask = (): void => {
    if (to !== undefined && standingOf(to, context) === 'observer') return hopeless.abort(observes(to))
    context.incarnation?.runner.submit({ type: 'transfer', to })
    cancel = clock.after(2 * settings.timing.electionTimeout, ask)
  }
  ask()
  try {
    const done = (signal: AbortSignal): Promise<unknown> => leader.until(isDone, { signal })
    await deadline(clock, TRANSFER_TIMEOUT_MS, done, () => tooLate(to, context), { signal: hopeless.signal })
  } finally {
    cancel()
  }
}

/** Returns whether `peer` is a voter, learner or observer, or undefined if it is not a member. */
function standingOf(peer: PeerId, { view }: DriverContext): Member['standing'] | undefined {
  return view.members.value.find(({ peerId }) => peerId === peer)?.standing
}

function tooLate(to: PeerId | undefined, context: DriverContext): MosaikError {
  const why = explainFailure(to, context)
  return new MosaikError('ERR_TIMEOUT', `leadership was not handed to ${to ?? 'another member'} within ${TRANSFER_TIMEOUT_MS} ms: ${why}`)
}

function explainFailure(to: PeerId | undefined, context: DriverContext): string {
  const { state, view } = context
  const standing = to === undefined ? 'voter' : standingOf(to, context)
  if (standing === undefined) return 'that peer is not a connected member'
  if (standing !== 'voter') return 'that peer is not a voter'
  const voters = state === undefined ? [] : statusOf(state).filter((member) => member.standing === 'voter')
  if (to === undefined && voters.length === 1) return 'the group has only one voter; start another member first'
  const leader = view.leader.value
  const targets = voters.filter(({ peerId }) => (to === undefined ? peerId !== leader : peerId === to))
  if (leader === undefined || targets.length === 0) return context.missing()
  const { electionTimeout } = context.env.settings.timing
  const describe = (target: MemberStatus): string =>
    `${to === undefined ? target.peerId : 'that voter'} ${describeTarget(target, leader, electionTimeout)}`
  return targets.map(describe).join('. ')
}

/** Says why a voter has not taken over. Only the leader knows a voter's `silence` and `lag`. */
function describeTarget({ isReachable, silence, lag }: MemberStatus, leader: PeerId, electionTimeout: number): string {
  if (!isReachable) return 'is not connected to this node; check that it is running'
  if (silence === undefined || lag === undefined)
    return `may lack entries of the log, or may not reach the leader ${leader}; group.status() on the leader shows its lag`
  if (lag > 0) return `still lacks ${lag} of the leader's log entries; check its link and its disk, or choose another voter`
  if (silence >= electionTimeout) return `has not responded for ${Math.round(silence)} ms; check its process and its link`
  return 'has the whole log, but has not won an election; check that it reaches the other voters'
}

function observes(peer: PeerId): MosaikError {
  return new MosaikError(
    'ERR_INVALID_OPTION',
    `cannot transfer leadership to ${peer}, which is an observer of this group and cannot lead; name a voter`,
    {
      value: peer,
    },
  )
}
