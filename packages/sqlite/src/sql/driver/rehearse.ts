/** The caller's half of a rehearsal. */
import { MosaikError, type WaitOptions } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { canRunAway } from '../logic/runaways.ts'
import type { Outcome, ProbeQuery, Rehearsed, SqlAnswers, WriteCommand } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'

/** Time after which a write no longer waits for its probe, ms. The client's later writes would fail after 30 s. */
const PROBE_MS = 20_000

/** Only a write of `execute` or `batch` that can run away must not be sent without its rehearsal. */
export const requiresRehearsal = ({ type, statements }: WriteCommand): boolean => type === 'write' && statements.some(canRunAway)

/** Returns the failure of a write that must stay out of the log. */
export async function rehearse(calls: SqlCalls, command: WriteCommand, how: 'rehearse' | ProbeQuery['type']): Promise<Outcome | undefined> {
  const { statements } = command
  const answer = await (how === 'rehearse'
    ? withPresentLimit(calls, () => calls.ask({ type: how, statements }))
    : probe(calls, command, how))
  return answer === 'passed' ? undefined : { results: [], failure: answer.failure }
}

async function probe(calls: SqlCalls, command: WriteCommand, type: ProbeQuery['type']): Promise<Rehearsed> {
  const { clock, logger } = calls.endpoint
  const late = (): Error => new MosaikError('ERR_TIMEOUT', `the trial has taken over ${PROBE_MS} ms`)
  const ask = (options: WaitOptions): Promise<SqlAnswers['probe']> => calls.ask({ type, command }, options)
  try {
    const answer = await deadline(clock, PROBE_MS, (signal) => withPresentLimit(calls, () => ask({ signal })), late)
    return answer !== 'passed' && answer.isShared ? answer : 'passed'
  } catch (error) {
    logger.info('an SQL write is sent without a trial: %s', (error as Error).message)
    return 'passed'
  }
}

async function withPresentLimit<Answer extends Rehearsed>(calls: SqlCalls, ask: () => Promise<Answer | 'resend'>): Promise<Answer> {
  const answer = await answered(ask)
  if (answer === 'passed' || !answer.isLimitOld) return answer
  // The free space may have changed since. A command without effect brings the present limit.
  await calls.send({ type: 'leave', writer: calls.newWriter() })
  return await answered(ask)
}

async function answered<Answer>(ask: () => Promise<Answer | 'resend'>): Promise<Answer> {
  const answer = await ask()
  return answer === 'resend' ? answered(ask) : answer
}
