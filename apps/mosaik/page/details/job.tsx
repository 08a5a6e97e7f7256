import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { formatDate } from '../../src/terminal/units.ts'
import { isCut } from '../../src/ui/display.ts'
import type { JobEdit, JobRow, PageState } from '../../src/ui/types.ts'
import { Button } from '../button.tsx'
import { inlineText } from '../json.ts'
import { Problem, reveal, useWriter } from '../writes.tsx'
import { Confirmation } from './confirmation.tsx'
import { NodeLink } from './coordination.tsx'
import { CutNote, Value } from './rows.tsx'
import { FactList } from './sheet.tsx'
import type { Target } from './target.ts'

interface JobProps {
  readonly target: Target
  readonly page: PageState
  /** The job as it was last seen. */
  readonly job: JobRow
  readonly isGone: boolean
  readonly onDone: () => void
}

/** Shows a job live. Each write is compared with the job as it was displayed when the user pressed its button. */
export function Job({ target: { group, name, command }, page, job, isGone, onDone }: JobProps): VNode {
  const { id, state, attempt, worker, progress, error, data, result } = job
  const [old] = useState(job)
  /** The job as it was when the user last retried it, or asked to remove it. */
  const [retried, setRetried] = useState<JobRow>()
  const [asked, ask] = useState<JobRow>()
  const { isPending, isArmed, problem, mayHaveWritten, send } = useWriter()
  const change = (action: JobEdit['action'], shown: JobRow, title: string, then: () => void): void =>
    send({ path: 'api/job', body: { group, action, id, state: shown.state, stamp: shown.stamp } satisfies JobEdit, title }, then)
  const retry = (): void => change('retry', job, `Retrying ${id} in ${name}`, () => setRetried(job))
  const remove = (shown: JobRow): void => {
    ask(undefined)
    change('remove', shown, `Removing ${id} from ${name}`, onDone)
  }
  // Right after a retry, the rows may still have the job as it was before.
  const isBlocked = !isArmed || asked !== undefined || (retried !== undefined && isSame(retried, job))
  const note = isPending || mayHaveWritten ? undefined : noteOn(retried ?? old, isGone ? undefined : job, retried !== undefined)
  return (
    <div class="editor">
      <FactList
        facts={{
          Id: id,
          State: isGone ? 'removed' : state,
          Attempt: attempt === 0 ? undefined : attempt,
          Worker: worker && <NodeLink page={page} peer={worker} />,
          Progress: progress,
          Added: formatDate(job.addedAt),
          Started: formatDate(job.startedAt),
          Finished: formatDate(job.finishedAt),
          Error: error,
          Result: result && inlineText(result),
        }}
      />
      {result !== undefined && isCut(result) && !isCut(data) && <CutNote command={command} />}
      <Value json={data} command={command} />
      {job.stack !== undefined && <pre class="stack">{job.stack}</pre>}
      {page.canWrite && !isGone && (
        <div class="tools">
          {state === 'failed' && (
            <Button class="main" isBlocked={isBlocked} onClick={retry}>
              Retry
            </Button>
          )}
          {isPending && <span role="status">Writing …</span>}
          <Button class="bad" isBlocked={isBlocked} onClick={() => ask(job)}>
            {state === 'active' ? 'Cancel and remove' : 'Remove'}
          </Button>
        </div>
      )}
      {asked !== undefined && (
        <Confirmation
          question={`Remove the ${asked.state} job ${id} from ${name} for good?`}
          onKeep={() => ask(undefined)}
          onRemove={() => remove(asked)}
        />
      )}
      <Problem text={problem} />
      {note !== undefined && (
        <p class="cause" role="status" ref={reveal}>
          {note}
        </p>
      )}
    </div>
  )
}

function isSame(a: JobRow, b: JobRow): boolean {
  return a.state === b.state && a.stamp === b.stamp
}

/** Says what has happened to a job since it was opened or retried. `now` is undefined if the job is gone. */
function noteOn(old: JobRow, now: JobRow | undefined, isRetried: boolean): string | undefined {
  if (now !== undefined && isSame(old, now)) return isRetried ? 'You have retried this job.' : undefined
  const past = isRetried ? 'You have retried this job' : `This job was ${old.state} when you opened it`
  if (now === undefined) return `${past}. It is no longer in the queue.`
  return `${past}. It is now ${now.state}${now.state === old.state ? ' again' : ''}.`
}
