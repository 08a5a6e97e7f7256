import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { formatCount, plural } from '../../src/terminal/units.ts'
import type { JobRow, QueueEdit } from '../../src/ui/types.ts'
import { Problem, useWriter } from '../writes.tsx'
import { Confirmation } from './confirmation.tsx'
import type { Target } from './target.ts'

interface Listed {
  /** The displayed jobs, which are all in `state`. */
  readonly jobs: readonly JobRow[]
  /** Number of jobs in that state. It is 0 while one job is open, so that its buttons cannot be mistaken. */
  readonly count: number
}

interface QueueActionsProps extends Listed {
  readonly target: Target
  readonly state: JobRow['state']
  readonly isPaused: boolean
}

/** The actions on a whole queue. Removing cannot be undone, so it takes a confirmation. */
export function QueueActions({ target: { group, name }, state, jobs, count, isPaused }: QueueActionsProps): VNode {
  const { isArmed, problem, send } = useWriter()
  // The jobs as they were when the user asked to remove them.
  const [asked, ask] = useState<Listed>()
  const change = (action: QueueEdit['action'], title: string, only?: QueueEdit['only']): void =>
    send({ path: 'api/queue', body: { group, action, state, only } satisfies QueueEdit, title })
  const isDisabled = !isArmed || asked !== undefined
  const confirmationOf = (listed: Listed): VNode => {
    const unlisted = listed.count - listed.jobs.length
    const what = unlisted > 0 ? `all ${state} jobs` : plural(listed.count, `${state} job`)
    const remove = (): void => {
      change('removeAll', `Removing ${what} from ${name}`, unlisted > 0 ? undefined : listed.jobs.map(({ id, stamp }) => ({ id, stamp })))
      ask(undefined)
    }
    return (
      <Confirmation
        question={`Remove ${what} from ${name} for good?`}
        names={listed.jobs.map(({ id }) => id)}
        others={unlisted > 0 ? `And ${formatCount(unlisted)} more, and every other job that is ${state} when you confirm.` : undefined}
        onKeep={() => ask(undefined)}
        onRemove={remove}
      />
    )
  }
  return (
    <>
      <div class="tools">
        <button
          disabled={isDisabled}
          onClick={() => (isPaused ? change('resume', `Resuming ${name}`) : change('pause', `Pausing ${name}`))}
        >
          {isPaused ? 'Resume' : 'Pause'}
        </button>
        {count > 0 && state === 'failed' && (
          <button disabled={isDisabled} onClick={() => change('retryAll', `Retrying the failed jobs of ${name}`)}>
            Retry all
          </button>
        )}
        {count > 0 && state !== 'active' && (
          <button class="bad" disabled={isDisabled} onClick={() => ask({ jobs, count })}>
            Remove all
          </button>
        )}
      </div>
      {asked !== undefined && confirmationOf(asked)}
      <Problem text={problem} />
    </>
  )
}
