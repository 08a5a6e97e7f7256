import { MosaikError } from '@mosaik/core'
import { checkEnd, FAILS_ALONE, isRejectedForFlaw, type CallConditions } from '../../calls.ts'
import type { Draw } from '../../draw.ts'
import { type CallState, type MemberRun, type MembersSim, elapse, isInjected } from '../world/members-sim.ts'

export const CALL_MS = 6_000
/**
 * How long after its deadline a call may still be pending, in ms. Some delay is normal, because a member checks
 * deadlines only every 50 ms (half a heartbeat interval).
 */
const SETTLE_MS = 200

/** Makes one random call on a member. */
export type ClientAction<Run> = (client: number, run: Run, draw: Draw) => Promise<void>

/** Runs a client, which makes one call after another on random members until `isOver` returns true. */
export async function runClient<Run extends MemberRun>(
  sim: MembersSim<Run>,
  client: number,
  isOver: () => boolean,
  ask: ClientAction<Run>,
): Promise<void> {
  const draw = sim.draw.under(`client ${client}`)
  await elapse(sim, draw.float(0, 500))
  while (!isOver() && sim.violation === undefined) {
    await elapse(sim, draw.around(sim.plan.thinkMs))
    const { running } = sim
    if (running.length === 0) continue
    const runs = sim.runsIn(draw.pick(running))
    if (runs.length === 0) continue
    await ask(client, draw.pick(runs), draw)
  }
}

/**
 * Picks a random timeout and abort signal for a call. Some calls are abandoned early, so that their outcome is unknown.
 */
export function drawLimits(sim: MembersSim, draw: Draw): CallConditions {
  const timeout = draw.chance(0.1) ? draw.int(20, 400) : CALL_MS
  if (!draw.chance(0.06)) return { timeout, signal: undefined }
  const controller = new AbortController()
  void elapse(sim, draw.float(0, 150)).then(() => controller.abort(new Error('the simulated client aborted the call')))
  return { timeout, signal: controller.signal }
}

/**
 * Checks that `call` does not fail because of another call's deadline, abort signal or command. Returns the same
 * promise.
 */
export function checkIsolation<T>(
  sim: MembersSim,
  run: MemberRun,
  call: Promise<T>,
  what: string,
  limits: Parameters<typeof checkEnd>[1],
): Promise<T> {
  checkEnd(call, limits, run.proc.endpoint.clock, (problem) =>
    sim.fail('calls-fail-alone', FAILS_ALONE, `${what} at ${run.name} ${problem}`),
  )
  return call
}

/**
 * Checks that a call (`work`) settles by its deadline. Time is measured on the clock of the calling process, because
 * that process may be paused or killed.
 */
export async function checkSettles(sim: MembersSim, run: MemberRun, work: Promise<unknown>, what: string, timeout: number): Promise<void> {
  let isSettled = false
  const done = work.then(() => void (isSettled = true))
  const { clock } = run.proc.endpoint
  const late = new Promise<void>((resolve) => {
    // Use two timers in a row, in case the process was paused. When it resumes, the first timer may fire before the
    // call's own overdue timers. The second timer gives those a chance to end the call.
    clock.after(timeout + SETTLE_MS, () => clock.after(SETTLE_MS, resolve))
  })
  await Promise.race([done, run.proc.over, late])
  if (isSettled || !run.isOpen) return
  const rule = 'every call ends, at its deadline at the latest (docs/consistency.md, promise 6)'
  sim.fail('everything-settles', rule, `${what} at ${run.name} did not end within ${timeout} ms`)
}

/**
 * Returns the outcome of a call that failed with `error`. The simulator makes some calls invalid on purpose. The
 * expected rejection of such a call is not a violation, and the outcome is `lost` (the call had no effect). All other
 * errors are judged by `outcomeOfError`.
 */
export function outcomeOfFailedCall(sim: MembersSim, run: MemberRun, limits: CallConditions, error: unknown): CallState {
  return isRejectedForFlaw(limits, error) ? 'lost' : outcomeOfError(sim, run, limits.signal, error)
}

/** Returns the outcome of a call that failed with `error`. An undocumented error is a violation. */
export function outcomeOfError(sim: MembersSim, run: MemberRun, signal: AbortSignal | undefined, error: unknown): CallState {
  if (signal?.aborted === true && error === signal.reason) return 'unknown'
  if (MosaikError.is(error)) {
    if (error.code === 'ERR_OFFLINE') return 'lost'
    if (error.code === 'ERR_UNKNOWN' || error.code === 'ERR_SUPERSEDED') return 'unknown'
    if ((error.code === 'ERR_GROUP_FAILED' || error.code === 'ERR_STORAGE') && (run.mayFail || isInjected(error))) return 'unknown'
    if (error.code === 'ERR_HANDLER_FAILED' && run.mayBeRejected) return 'unknown'
    if (error.code === 'ERR_CLOSED' && run.proc.state !== 'running') return 'unknown'
  }
  const what = `a call at ${run.name} failed with ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`
  sim.fail('no-surprises', 'calls fail only as their documentation says (docs/consistency.md, errors)', what)
  return 'unknown'
}
