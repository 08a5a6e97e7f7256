import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { JOB_STATE_ORDER } from '../../src/monitor/collections.ts'
import { formatCount, formatDate, plural } from '../../src/terminal/units.ts'
import type { JobEdit, JobRow, JobRows, PageState, QueueEdit } from '../../src/ui/types.ts'
import { inlineText, pretty } from '../json.ts'
import { post, useDebounced, useLive } from '../live.ts'
import { NodeLink } from './coordination.tsx'
import { FactList } from './sheet.tsx'

const PAGE = 100
/** The server sends no more jobs than this. */
const MAX_JOBS = 1_000

interface JobsProps {
  readonly group: string
  readonly page: PageState
  /** The state whose jobs are listed first. */
  readonly first: JobRow['state']
}

/** Shows a queue's jobs live, one state at a time. The user can retry and remove them if writing is allowed. */
export function Jobs({ group, page, first }: JobsProps): VNode {
  const [state, setState] = useState(first)
  const [find, setFind] = useState('')
  const [limit, setLimit] = useState(PAGE)
  const [opened, open] = useState<string>()
  const query = new URLSearchParams({ group, state, id: useDebounced(find), limit: String(limit) })
  const { value, contact, message } = useLive<JobRows>(`api/jobs?${query}`, 'jobs')
  const { counts, jobs = [], isOnline = true } = value ?? {}
  const total = find === '' ? (counts?.[state] ?? 0) : 0
  const choose = (chosen: JobRow['state']): void => {
    setState(chosen)
    setFind('')
    setLimit(PAGE)
  }
  return (
    <div class="entries jobs">
      <div class="tools states">
        {JOB_STATE_ORDER.map((each) => (
          <button key={each} aria-pressed={find === '' && each === state} onClick={() => choose(each)}>
            {each} <b class={each === 'failed' && counts?.failed ? 'bad' : ''}>{counts === undefined ? '–' : formatCount(counts[each])}</b>
          </button>
        ))}
      </div>
      <div class="tools">
        <input
          type="search"
          placeholder="Find a job by its id"
          aria-label="Find a job by its id"
          value={find}
          onInput={(event) => setFind(event.currentTarget.value)}
        />
      </div>
      {page.canWrite && value !== undefined && (
        <QueueActions
          key={state}
          group={group}
          state={state}
          count={jobs.some(({ id }) => id === opened) ? 0 : total}
          isPaused={value.isPaused}
        />
      )}
      {contact === 'refused' && (
        <p class="empty bad" role="alert">
          {message}
        </p>
      )}
      {value === undefined && contact !== 'refused' && <p class="empty">Opening it …</p>}
      {!isOnline && <p class="empty">Its group cannot be reached. These are the last known jobs.</p>}
      {contact === 'live' && jobs.length === 0 && (
        <p class="empty">{find === '' ? `No job is in the state ${state}.` : 'No job has this id.'}</p>
      )}
      {jobs.length > 0 && (
        <table>
          <thead>
            <tr>
              <th scope="col">id</th>
              <th scope="col">{state === 'failed' ? 'error' : 'data'}</th>
            </tr>
          </thead>
          <tbody>
            {jobs.map((job) => [
              <tr key={`row ${job.id}`} class={opened === job.id ? 'open' : ''}>
                <td>
                  <button class="row" aria-expanded={opened === job.id} onClick={() => open(opened === job.id ? undefined : job.id)}>
                    <span class="key">{job.id}</span>
                  </button>
                </td>
                <td>{state === 'failed' ? job.error : inlineText(job.data)}</td>
              </tr>,
              opened === job.id && (
                <tr key={`open ${job.id}`} class="opened">
                  <td colSpan={2}>
                    <Job group={group} page={page} job={job} />
                  </td>
                </tr>
              ),
            ])}
          </tbody>
        </table>
      )}
      {total > jobs.length && jobs.length === limit && (
        <button class="more" disabled={limit === MAX_JOBS} onClick={() => setLimit(Math.min(MAX_JOBS, limit + 3 * PAGE))}>
          {limit === MAX_JOBS ? `These are the oldest ${formatCount(limit)}` : 'Show more'} of {formatCount(total)}
        </button>
      )}
    </div>
  )
}

interface QueueActionsProps extends Omit<QueueEdit, 'action'> {
  /** Number of jobs in the displayed state. It is 0 while one job is open, so that its buttons cannot be mistaken. */
  readonly count: number
  readonly isPaused: boolean
}

/** The actions on a whole queue. Removing cannot be undone, so it takes a second click. */
function QueueActions({ group, state, count, isPaused }: QueueActionsProps): VNode {
  const [problem, setProblem] = useState('')
  const [step, setStep] = useState<'idle' | 'asking' | 'sending'>('idle')
  const change = (action: QueueEdit['action']): void => {
    setProblem('')
    setStep('sending')
    void post('api/queue', { group, action, state } satisfies QueueEdit)
      .catch((cause: Error) => setProblem(cause.message))
      .then(() => setStep('idle'))
  }
  if (step === 'asking' && count > 0)
    return (
      <div class="tools" key="asking">
        <span>Remove {plural(count, `${state} job`)} for good?</span>
        <button onClick={() => setStep('idle')}>Keep</button>
        <button class="bad" onClick={() => change('removeAll')}>
          Yes, remove
        </button>
      </div>
    )
  const isBusy = step === 'sending'
  return (
    <>
      <div class="tools">
        <button disabled={isBusy} onClick={() => change(isPaused ? 'resume' : 'pause')}>
          {isPaused ? 'Resume' : 'Pause'}
        </button>
        {count > 0 && state === 'failed' && (
          <button disabled={isBusy} onClick={() => change('retryAll')}>
            Retry all
          </button>
        )}
        {count > 0 && state !== 'active' && (
          <button class="bad" disabled={isBusy} onClick={() => setStep('asking')}>
            Remove all
          </button>
        )}
      </div>
      {problem !== '' && (
        <p class="empty bad" role="alert">
          {problem}
        </p>
      )}
    </>
  )
}

function Job({ group, page, job }: Omit<JobsProps, 'first'> & { readonly job: JobRow }): VNode {
  const { id, state, attempt, worker, progress, error, data, result } = job
  const [problem, setProblem] = useState('')
  const change = (action: JobEdit['action']): void => {
    setProblem('')
    post('api/job', { group, action, id, state } satisfies JobEdit).catch((cause: Error) => setProblem(cause.message))
  }
  return (
    <div class="editor">
      <FactList
        facts={{
          Id: id,
          State: state,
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
      <pre>{pretty(data)}</pre>
      {job.stack !== undefined && <pre class="stack">{job.stack}</pre>}
      {problem !== '' && (
        <p class="bad" role="alert">
          {problem}
        </p>
      )}
      {page.canWrite && (
        <div class="tools">
          {state === 'failed' && (
            <button class="main" onClick={() => change('retry')}>
              Retry
            </button>
          )}
          <button class="bad" onClick={() => change('remove')}>
            {state === 'active' ? 'Cancel and remove' : 'Remove'}
          </button>
        </div>
      )}
    </div>
  )
}
