import { endMark, markOf, setMark } from './adding.ts'
import { addToCount, edgeCount, parentOf, release, removeEdge, setEdge, tellParent } from './flows.ts'
import type { QueuesDraft } from './draft.ts'
import { hasFinished } from './moves.ts'
import type { QueueState, Table } from './queue-state.ts'
import { EDGE_KINDS, type EdgeKind, PIECE, type QueueHead, type StoredJob } from './records.ts'
import { detach } from './removing.ts'
import { saveScheduler, schedulerOf, slotId } from './slots.ts'
import { numberOfSortable, type TextEntry, partsOfKey } from './store.ts'
import { requeue } from './working.ts'

// A merge unites the entries of two lineages key by key. The repair makes a queue consistent again, in passes over its tables.

/** Maximum number of entries that one step looks at, and of those that it writes. */
const STEP = { reads: 8 * PIECE, writes: 2 * PIECE }
const GENERATED_ID = /^\d+$/

interface Pass {
  readonly table: Table
  readonly begin?: (head: QueueHead) => void
  /** `previous` is the key that the pass has visited last. */
  readonly visit: (q: QueueState, entry: TextEntry, previous: string | undefined) => void
}

function overJobs(visit: (q: QueueState, job: StoredJob) => void): Pass {
  return {
    table: 'job',
    visit(q, [key]) {
      const job = ownerOf(q, key)
      if (job !== undefined) visit(q, job)
    },
  }
}

/** Returns the job whose uid follows the table in a key. */
function ownerOf(q: QueueState, key: string): StoredJob | undefined {
  return q.jobWithUid(partsOfKey(key)[2] as string)
}

function removeOrphan(q: QueueState, [key]: TextEntry): void {
  if (ownerOf(q, key) === undefined) q.remove(key)
}

const PASSES: readonly Pass[] = [
  overJobs(survey),
  overJobs(restoreId),
  overJobs(restoreRelations),
  { table: 'dedup', visit: checkMark },
  { table: 'successor', visit: checkMark },
  { table: 'id', visit: checkId },
  { table: 'body', visit: removeOrphan },
  { table: 'log', visit: countLogRow },
  { table: 'edge', visit: countEdge },
  overJobs(restorePlace),
  { table: 'place', begin: (head) => (head.counts = {}), visit: countPlace },
  {
    table: 'event',
    begin: (head) => Object.assign(head, { events: 0, eventSize: undefined }),
    visit: (q, [key]) => q.events.recount(key),
  },
]

/** Makes one step of a queue's repair. */
export function repairStep(draft: QueuesDraft, name: string): void {
  const q = draft.queue(name)
  const { head } = q
  q.touch()
  let reads = 0
  for (let progress = head.repair; progress !== undefined; progress = head.repair) {
    const pass = PASSES[progress.pass] as Pass
    if (progress.after === undefined) pass.begin?.(head)
    for (const entry of q.scan(pass.table, [], { after: progress.after })) {
      pass.visit(q, entry, progress.after)
      progress.after = entry[0]
      if (++reads >= STEP.reads || draft.store.writes.size >= STEP.writes) return restartOthers(draft, q)
    }
    // The next pass must find the jobs and events that this one has added.
    q.writeBack()
    head.repair = progress.pass + 1 < PASSES.length ? { pass: progress.pass + 1 } : undefined
  }
  restartOthers(draft, q)
}

/** A change to a parent may concern a pass that the repair of its queue has made already. */
function restartOthers(draft: QueuesDraft, q: QueueState): void {
  for (const other of draft.queues.values()) if (other !== q && other.isWritten && other.head.repair) other.head.repair = { pass: 0 }
}

/** Raises the counters above those of both sides. */
function survey({ head }: QueueState, job: StoredJob): void {
  head.turn = Math.max(head.turn, Math.abs(job.turn))
  if (GENERATED_ID.test(job.id)) head.lastId = Math.max(head.lastId, Number(job.id))
}

function isWhole(q: QueueState, job: StoredJob): boolean {
  return q.text(q.key('body', job.uid)) !== undefined
}

/** Gives each id to one job. A job without a body was removed on one side, and changed on the other. */
function restoreId(q: QueueState, job: StoredJob): void {
  const named = q.job(job.id)
  const twin = named !== undefined && named !== job && named.id === job.id && isWhole(q, named) ? named : undefined
  const parent = parentOf(q, job)
  const hasSameParent = twin !== undefined && parent?.job === parentOf(q, twin)?.job
  if (!isWhole(q, job)) {
    if (!hasSameParent) detach(q, job, parent)
    return q.delete(job)
  }
  if (named === job) return
  if (twin === undefined) return q.put(q.key('id', job.id), job.uid)
  // The program meant one job by its own id, unless a different parent waits for each.
  const isOne = hasSameParent || parent === undefined || (parent.job.id === twin.parent?.id && parent.q.name === twin.parent.queueKey)
  if (isOne && !GENERATED_ID.test(job.id)) return q.delete(job)

  const mark = markOf(q, job.deduplicationId)
  if (parent !== undefined && !hasSameParent) for (const kind of EDGE_KINDS) removeEdge(parent, kind, q.jobKey(job))
  job.id = String(++q.head.lastId)
  q.save(job)
  q.put(q.key('id', job.id), job.uid)
  if (parent !== undefined) setEdge(parent, 'unprocessed', q.jobKey(job))
  if (parent !== undefined && hasFinished(job)) tellParent(q, job, job.state === 'completed')
  if (mark?.id === twin.id && twin.deduplicationId !== job.deduplicationId)
    setMark(q, job.deduplicationId as string, { ...mark, id: job.id })
  // Its worker knows it by the old id, and cannot finish it.
  if (job.state === 'active') requeue(q, job)
}

/** Makes a parent stop waiting for a finished child, and a scheduler continue from its latest job. */
function restoreRelations(q: QueueState, job: StoredJob): void {
  if (hasFinished(job)) tellParent(q, job, job.state === 'completed')
  const scheduler = job.started === 0 ? schedulerOf(q, job.scheduler) : undefined
  const slot = Number(job.id.slice(job.id.lastIndexOf(':') + 1))
  if (scheduler !== undefined && slot > scheduler.next && job.id === slotId(scheduler.id, slot))
    saveScheduler(q, { ...scheduler, next: slot })
}

function checkMark(q: QueueState, [key]: TextEntry): void {
  const id = partsOfKey(key)[2] as string
  const mark = markOf(q, id)
  const holder = mark && q.job(mark.id)
  if (holder?.deduplicationId?.toWellFormed() !== id || hasFinished(holder)) endMark(q, id, undefined)
}

function checkId(q: QueueState, [key, uid]: TextEntry): void {
  if (q.jobWithUid(uid)?.id.toWellFormed() !== partsOfKey(key)[2]) q.remove(key)
}

/** The job's record may come from a side that has not written this row. */
function countLogRow(q: QueueState, [key]: TextEntry): void {
  const job = ownerOf(q, key)
  if (job === undefined) return q.remove(key)
  const row = numberOfSortable(partsOfKey(key)[3] as string)
  const [first, end] = job.logs ?? [row, row]
  if (row < first || row >= end) q.save(Object.assign(job, { logs: [Math.min(first, row), Math.max(end, row + 1)] }))
}

function countEdge(q: QueueState, [key]: TextEntry, previous: string | undefined): void {
  const job = ownerOf(q, key)
  if (job === undefined) return q.remove(key)
  if (previous?.startsWith(q.prefix('edge', job.uid)) !== true) job.edges = {}
  addToCount({ q, job }, partsOfKey(key)[3] as EdgeKind, 1)
}

function restorePlace(q: QueueState, job: StoredJob): void {
  if (job.edges !== undefined && q.scan('edge', [job.uid]).next().done === true) q.save(Object.assign(job, { edges: undefined }))
  if (job.state === 'waiting-children' && edgeCount(job, 'unprocessed') === 0) release({ q, job })
  else if (q.text(q.placeKey(job)) === undefined) q.put(q.placeKey(job), job.uid)
}

function countPlace(q: QueueState, [key, uid]: TextEntry): void {
  const job = q.jobWithUid(uid)
  if (job?.state === undefined || q.placeKey(job) !== key) q.remove(key)
  else q.head.counts[job.state] = q.count(job.state) + 1
}
