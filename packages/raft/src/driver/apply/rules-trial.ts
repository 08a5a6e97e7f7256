/**
 * Applies a `rules` entry whose migrations may fail. Their outcome depends on the release that runs them, so the log decides it.
 *
 * Each member runs the migrations once, and then applies nothing until a `verdict` entry is committed. Whichever member leads
 * after its own run appends that entry, so an election repeats no work. A replay finds the verdict ahead of it, and skips
 * migrations that have failed, whether its release lacks them or has corrected them.
 */
import { MosaikError } from '@mosaik/core'
import type { VerdictData } from '../../logic/entry.ts'
import type { State } from '../../logic/state.ts'
import type { Index } from '../../logic/types.ts'
import type { Steps } from '../../merging.ts'
import type { RulesTrial } from './applier.ts'
import type { ApplyQueue } from './apply-queue.ts'
import { encodeRejection, rejectionIn } from '../machine/rejection.ts'
import type { DriverContext } from '../context.ts'
import type { UpgradeGate } from './upgrade-gate.ts'

/** The pause between two looks at the log, ms. It doubles. The first one lets a leader announce the commit before it blocks. */
const PAUSE_MS = { min: 2, max: 100 }

interface TrialContext extends DriverContext {
  readonly gate: UpgradeGate
  readonly executor: { readonly queue: ApplyQueue }
  readonly life: { reload(why: string): void }
}

/** The outcome of this member's own run. */
interface OwnRun {
  readonly error: Error | undefined
}

export function* tryRules(context: TrialContext, trial: RulesTrial): Steps<void> {
  const { incarnation, executor } = context
  let own: OwnRun | undefined
  for (let pause = PAUSE_MS.min; ; pause = Math.min(2 * pause, PAUSE_MS.max)) {
    yield* executor.queue.pause(pause)
    if (incarnation === undefined || context.incarnation !== incarnation) return yield* abandon(executor.queue)
    const { state } = incarnation.core
    const found = verdictOn(state, trial.index)
    if (found !== undefined && found.index <= state.commit) return yield* follow(context, trial, found.data, own)
    if (found !== undefined) continue
    own ??= runMigrations(context, trial)
    if (state.leading === undefined) continue
    const verdict: VerdictData = { kind: 'verdict', of: trial.index, ...(own.error && { failure: encodeRejection(own.error) }) }
    incarnation.runner.submit({ type: 'leadership', term: state.term, isClosed: false, entries: [verdict] })
  }
}

function verdictOn({ log }: Readonly<State>, of: Index): { readonly index: Index; readonly data: VerdictData } | undefined {
  for (const { index, data } of log.spans(of + 1, log.lastIndex)) if (data.kind === 'verdict' && data.of === of) return { index, data }
  return undefined
}

function runMigrations({ env: { machine } }: TrialContext, { from, to, time }: RulesTrial): OwnRun {
  if (to > machine.rulesVersion) return { error: new Error(`the leader was rolled back during the upgrade to rulesVersion ${to}`) }
  return { error: machine.withHooks(`changing to rulesVersion ${to}`, (hooks) => hooks.migrate(from, to, time)) }
}

function* follow(context: TrialContext, trial: RulesTrial, { failure }: VerdictData, own: OwnRun | undefined): Steps<void> {
  if (failure === undefined) {
    context.env.machine.checkRules(trial.to)
    const { error } = own ?? runMigrations(context, trial)
    if (error === undefined) return trial.settle(true)
    const message = `the group has changed to rulesVersion ${trial.to}, but this member cannot; run the release of the other members: ${error.message}`
    throw new MosaikError('ERR_GROUP_FAILED', message, { cause: error })
  }
  if (own !== undefined && own.error === undefined) {
    context.life.reload('it has run a migration that has failed in the group')
    return yield* abandon(context.executor.queue)
  }
  trial.settle(false)
  context.gate.rulesFailed(trial.index, rejectionIn(failure, 0, 1) as Error)
}

/** Leaves this entry and all later ones unapplied. The cleared queue runs these steps no further. */
function* abandon(queue: ApplyQueue): Steps<void> {
  queue.clear()
  for (;;) yield
}
