import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { formatCount, plural } from '../../src/terminal/units.ts'
import type { JobRow, QueueEdit } from '../../src/ui/types.ts'
import { Button } from '../button.tsx'
import { Problem, useWriter } from '../writes.tsx'
import { Confirmation, Question } from './confirmation.tsx'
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

/** The actions on a whole queue. Removing and retrying cannot be undone, so they ask first. */
export function QueueActions({ target: { group, name }, state, jobs, count, isPaused }: QueueActionsProps): VNode {
  const { isArmed, problem, send } = useWriter()
  // The jobs as they were when the user asked to remove them.
  const [asked, ask] = useState<Listed>()
  const [isAskingRetry, askRetry] = useState(false)
  const change = (action: QueueEdit['action'], title: string, only?: QueueEdit['only']): void =>
    send({ path: 'api/queue', body: { group, action, state, only } satisfies QueueEdit, title })
  const isBlocked = !isArmed || asked !== undefined || isAskingRetry
  const removeAll = (title: string, only: QueueEdit['only']): void => {
    change('removeAll', title, only)
    ask(undefined)
  }
  const retryAll = (): void => {
    change('retryAll', `Retrying the failed jobs of ${name}`)
    askRetry(false)
  }
  return (
    <>
      <div class="tools">
        <Button
          isBlocked={isBlocked}
          onClick={() => (isPaused ? change('resume', `Resuming ${name}`) : change('pause', `Pausing ${name}`))}
        >
          {isPaused ? 'Resume' : 'Pause'}
        </Button>
        {count > 0 && state === 'failed' && (
          <Button isBlocked={isBlocked} onClick={() => askRetry(true)}>
            Retry all
          </Button>
        )}
        {count > 0 && state !== 'active' && (
          <Button class="bad" isBlocked={isBlocked} onClick={() => ask({ jobs, count })}>
            Remove all
          </Button>
        )}
      </div>
      {asked !== undefined && (
        <RemovalQuestion name={name} state={state} listed={asked} onKeep={() => ask(undefined)} onRemove={removeAll} />
      )}
      {isAskingRetry && (
        <Question
          question={`Run all failed jobs of ${name} again?`}
          answers={[{ label: 'Yes, retry', onChoose: retryAll }]}
          refusal="Not now"
          onRefuse={() => askRetry(false)}
        />
      )}
      <Problem text={problem} />
    </>
  )
}

interface RemovalProps extends Pick<Target, 'name'>, Pick<QueueActionsProps, 'state'> {
  readonly listed: Listed
  readonly onKeep: () => void
  readonly onRemove: (title: string, only: QueueEdit['only']) => void
}

function RemovalQuestion({ name, state, listed: { jobs, count }, onKeep, onRemove }: RemovalProps): VNode {
  const unlisted = count - jobs.length
  const what = unlisted > 0 ? `all ${state} jobs` : plural(count, `${state} job`)
  const only = unlisted > 0 ? undefined : jobs.map(({ id, stamp }) => ({ id, stamp }))
  return (
    <Confirmation
      question={`Remove ${what} from ${name} for good?`}
      names={jobs.map(({ id }) => id)}
      others={unlisted > 0 ? `And ${formatCount(unlisted)} more, and every other job that is ${state} when you confirm.` : undefined}
      onKeep={onKeep}
      onRemove={() => onRemove(`Removing ${what} from ${name}`, only)}
    />
  )
}
