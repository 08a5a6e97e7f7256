import type { VNode } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { JOB_STATE_ORDER } from '../../src/monitor/collections.ts'
import { formatCount } from '../../src/terminal/units.ts'
import type { JobRow, JobRows, PageState } from '../../src/ui/types.ts'
import { inlineText } from '../json.ts'
import { type Live, useDebounced, useLive } from '../live.ts'
import { MAX_PARAM, useParam } from '../route.ts'
import { Job } from './job.tsx'
import { QueueActions } from './queue-actions.tsx'
import { Contact, DetailsRow, FIRST_ROWS, MoreRows, MovingRows, SearchField } from './rows.tsx'
import { type Target, withCommand } from './target.ts'

interface JobsProps {
  readonly target: Target
  readonly page: PageState
  /** The state whose jobs are listed first, unless the URL names another. */
  readonly first: JobRow['state']
}

interface OpenedJob {
  /** The job as it was last seen. */
  readonly job: JobRow
  readonly isGone: boolean
  /** The job's latest place among the rows. */
  readonly place: number
}

/** Follows the job with this id, also after it has left the listed state or the queue. */
function useOpenedJob(id: string, { value, contact }: Live<JobRows>): OpenedJob | undefined {
  const last = useRef<OpenedJob | undefined>(undefined)
  const before = last.current?.job.id === id ? last.current : undefined
  const place = value?.jobs.findIndex((each) => each.id === id) ?? -1
  const reported = contact === 'live' ? value?.opened : undefined
  const current = value?.jobs[place] ?? reported
  const job = current ?? before?.job
  const isGone = current === undefined ? before?.isGone === true : current === null
  last.current = job && { job, isGone, place: place === -1 ? (before?.place ?? 0) : place }
  return last.current
}

/** Shows a queue's jobs live, one state at a time. The user can retry and remove them if writing is allowed. */
export function Jobs({ target, page, first }: JobsProps): VNode {
  const [initial] = useState(first)
  const [tab, setTab] = useParam('state')
  const state = JOB_STATE_ORDER.find((each) => each === tab) ?? initial
  const [find, setFind] = useParam('find')
  const [limit, setLimit] = useState(FIRST_ROWS)
  const [id, open] = useParam('open')
  const sought = useDebounced(find)
  const isLookedUp = id !== '' && id.length <= MAX_PARAM
  const query = new URLSearchParams({ group: target.group, state, id: sought, limit: String(limit), ...(isLookedUp && { open: id }) })
  const live = useLive<JobRows>(`api/jobs?${query}`, 'jobs')
  const opened = useOpenedJob(id, live)
  const { counts, jobs = [], found = 0, isPaused } = live.value ?? {}
  const total = find === '' && sought === '' ? (counts?.[state] ?? 0) : 0
  const choose = (chosen: JobRow['state']): void => {
    setTab(chosen)
    setFind('')
    open('')
    setLimit(FIRST_ROWS)
  }
  const onOpen = (next: string): void => {
    setTab(state)
    open(next)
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
        <SearchField
          placeholder="Find a job by its id"
          label="Find the jobs whose ids contain this text"
          value={find}
          listing={live.value}
          onInput={setFind}
        />
      </div>
      {page.canWrite && isPaused !== undefined && (
        <QueueActions
          key={state}
          target={target}
          state={state}
          jobs={jobs}
          count={opened === undefined && live.contact === 'live' ? total : 0}
          isPaused={isPaused}
        />
      )}
      <Contact live={live} things="jobs" />
      {live.contact === 'live' && jobs.length === 0 && (
        <p class="empty">{find === '' ? `No job is in the state ${state}.` : 'No id contains this text.'}</p>
      )}
      <JobTable target={withCommand(target, live)} page={page} jobs={jobs} opened={opened} onOpen={onOpen} />
      <MoreRows limit={limit} total={found} onLimit={setLimit} />
    </div>
  )
}

interface JobTableProps extends Omit<JobsProps, 'first'> {
  readonly jobs: readonly JobRow[]
  readonly opened: OpenedJob | undefined
  /** Opens the job with this id, or none for the empty text. */
  readonly onOpen: (id: string) => void
}

function JobTable({ target, page, jobs, opened, onOpen }: JobTableProps): VNode | null {
  const shown = opened === undefined || jobs.includes(opened.job) ? jobs : jobs.toSpliced(opened.place, 0, opened.job)
  if (shown.length === 0) return null
  const showsErrors = (jobs[0] ?? shown[0])?.state === 'failed'
  const rowsOf = (job: JobRow): readonly VNode[] => {
    const isOpen = job === opened?.job
    const row = (
      <tr key={`row ${job.id}`} class={`${isOpen ? 'open' : ''} ${isOpen && opened.isGone ? 'gone' : ''}`}>
        <td>
          <button class="row" aria-expanded={isOpen} onClick={() => onOpen(isOpen ? '' : job.id)}>
            <span class="key">{job.id}</span>
          </button>
        </td>
        <td>{showsErrors ? (job.error ?? job.state) : inlineText(job.data)}</td>
      </tr>
    )
    if (!isOpen) return [row]
    return [
      row,
      <DetailsRow key={`details ${job.id}`} columns={2}>
        <Job target={target} page={page} job={job} isGone={opened.isGone} onDone={() => onOpen('')} />
      </DetailsRow>,
    ]
  }
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">id</th>
          <th scope="col">{showsErrors ? 'error' : 'data'}</th>
        </tr>
      </thead>
      <MovingRows onClose={opened && (() => onOpen(''))}>{shown.flatMap(rowsOf)}</MovingRows>
    </table>
  )
}
