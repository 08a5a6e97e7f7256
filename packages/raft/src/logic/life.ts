import { MosaikError } from '@mosaik/core'
import { diskTroubleOf } from '@mosaik/core/internal'

/** The pause before a failed store is reopened, ms. It doubles with each failure, until the store has worked for `resetAfter`. */
const REOPEN_MS = { min: 1_000, max: 30_000, resetAfter: 120_000 }

/** The phase of a member, with the pause after its store's last failure and the time of that failure. */
export type Life = { readonly pause: number; readonly failedAt: number } & (
  | { readonly phase: 'opening' | 'running' }
  | { readonly phase: 'reopening'; readonly error: Error }
  | { readonly phase: 'ended'; readonly error: Error; readonly wasReopening: boolean }
)

export type LifeEvent =
  | { readonly type: 'opened' }
  | { readonly type: 'closed'; readonly error: Error }
  | { readonly type: 'open-failed'; readonly error: Error; readonly now: number }
  /** `mayReopen` says whether the member could start again from what its store holds. */
  | { readonly type: 'failed'; readonly error: Error; readonly now: number; readonly mayReopen: boolean }

export const OPENING: Life = { phase: 'opening', pause: 0, failedAt: -Infinity }

/** Returns the life after an event. It is the same object if the event changes nothing. */
export function nextLife(life: Life, event: LifeEvent): Life {
  const { phase, pause, failedAt } = life
  if (phase === 'ended') return life
  if (event.type === 'opened') return { phase: 'running', pause, failedAt }
  const { error } = event
  const [wasReopening, isOfStore] = [phase === 'reopening', MosaikError.is(error, 'ERR_STORAGE')]
  if (event.type === 'failed' && wasReopening && (isOfStore || MosaikError.is(error, 'ERR_CLOSED'))) return life
  const trouble = isOfStore ? diskTroubleOf(error) : undefined
  const isMisconfigured = !wasReopening && (trouble === 'denied' || trouble === 'read-only')
  if (event.type === 'closed' || trouble === undefined || (event.type === 'failed' ? !event.mayReopen : isMisconfigured))
    return { phase: 'ended', error, wasReopening, pause, failedAt }
  const isRepeated = wasReopening || event.now - failedAt < REOPEN_MS.resetAfter
  return { phase: 'reopening', error, pause: isRepeated ? Math.min(2 * pause, REOPEN_MS.max) : REOPEN_MS.min, failedAt: event.now }
}

/** Whether a new process could overcome the failure. It frees no space, and a store that never worked would fail it too. */
export function needsRestart(life: Life, hasBeenReady: boolean): boolean {
  if (!('error' in life) || !MosaikError.is(life.error, 'ERR_STORAGE')) return false
  const trouble = diskTroubleOf(life.error)
  if (life.phase === 'reopening') return hasBeenReady && trouble !== 'full' && life.pause === REOPEN_MS.max
  return !life.wasReopening && (hasBeenReady || trouble === 'full' || trouble === 'failing')
}
