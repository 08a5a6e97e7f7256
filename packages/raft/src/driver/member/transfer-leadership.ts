import { MosaikError, type PeerId } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import type { Member } from '../../types.ts'
import type { DriverContext } from '../context.ts'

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
  const standing = to === undefined ? 'voter' : standingOf(to, context)
  const isAlone = to === undefined && context.view.members.value.filter((member) => member.standing === 'voter').length === 1
  const why = isAlone
    ? 'the group has only one voter; start another member first'
    : standing === 'voter'
      ? context.missing()
      : standing === undefined
        ? 'that peer is not a connected member'
        : 'that peer is not a voter'
  return new MosaikError('ERR_TIMEOUT', `leadership was not handed to ${to ?? 'another member'} within ${TRANSFER_TIMEOUT_MS} ms: ${why}`)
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
