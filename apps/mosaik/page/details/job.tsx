import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { formatDate } from '../../src/terminal/units.ts'
import { isCut } from '../../src/ui/display.ts'
import type { JobEdit, JobRow, PageState } from '../../src/ui/types.ts'
import { inlineText } from '../json.ts'
import { Problem, reveal, useWriter } from '../writes.tsx'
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

/** Shows a job live. Each write is compared with the job as it was opened. */
export function Job({ target: { group, name, command }, page, job, isGone, onDone }: JobProps): VNode {
  const { id, state, attempt, worker, progress, error, data, result } = job
  const [old] = useState(job)
  const [isRetried, setRetried] = useState(false)
  const { isPending, isArmed, problem, send } = useWriter()
  const change = (action: JobEdit['action'], title: string, then: () => void): void =>
    send({ path: 'api/job', body: { group, action, id, state: old.state, stamp: old.stamp } satisfies JobEdit, title }, then)
  const note = isPending ? undefined : noteOn(old, isGone ? undefined : job, isRetried)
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
      {page.canWrite && !isRetried && (
        <div class="tools">
          {old.state === 'failed' && (
            <button class="main" disabled={!isArmed} onClick={() => change('retry', `Retrying ${id} in ${name}`, () => setRetried(true))}>
              Retry
            </button>
          )}
          {isPending && <span role="status">Writing …</span>}
          <button class="bad" disabled={!isArmed} onClick={() => change('remove', `Removing ${id} from ${name}`, onDone)}>
            {old.state === 'active' ? 'Cancel and remove' : 'Remove'}
          </button>
        </div>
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

/** Says what has happened to a job since it was opened. `now` is undefined if the job is gone. */
function noteOn(old: JobRow, now: JobRow | undefined, isRetried: boolean): string | undefined {
  if (now?.state === old.state && now.stamp === old.stamp) return isRetried ? 'You have retried this job.' : undefined
  const past = isRetried ? 'You have retried this job' : `This job was ${old.state} when you opened it`
  if (now === undefined) return `${past}. It is no longer in the queue.`
  return `${past}. It is now ${now.state}${now.state === old.state ? ' again' : ''}.`
}
