import type { Clearance } from './clearance.ts'
import type { JobIndex } from './job-index.ts'
import { isSuspect, type Job, type Worker } from './job.ts'
import type { WorkerTable } from './worker-table.ts'

export interface Assignment {
  readonly job: Job
  readonly worker: Worker
}

/** Returns the first ready job that a free worker may run, and the best such worker. */
export function nextAssignment(index: JobIndex, workers: WorkerTable, clearance: Clearance | undefined): Assignment | undefined {
  const { next } = index
  let best: Assignment | undefined
  for (const jobs of index.restricted.values()) {
    const job = jobs.first() as Job
    // The leader decides within one round trip. Until then, no other job may take the place of one that has lost its worker.
    if (job.lostBy !== undefined && clearance === undefined) return undefined
    const rival = best?.job ?? next
    if (rival !== undefined && (rival.spec.priority - job.spec.priority || job.order - rival.order) > 0) continue
    const worker = workers.choose(eligibility(job, index, workers, clearance))
    if (worker !== undefined) best = { job, worker }
  }
  if (best !== undefined || next === undefined) return best
  const worker = workers.choose()
  return worker && { job: next, worker }
}

function eligibility(job: Job, index: JobIndex, workers: WorkerTable, clearance: Clearance | undefined): (worker: Worker) => boolean {
  const fits = ({ id }: Worker): boolean => job.rejectedBy?.includes(id) !== true
  if (job.lostBy === undefined || clearance === undefined) return fits
  const [voters, suspects, withheld] = clearance
  const atRisk = new Set(isSuspect(job) ? index.suspectWorkers.values().map((id) => workers.byId.get(id)?.peer) : [])
  const mayUseVoter = isSuspect(job) ? voters.filter((peer) => atRisk.has(peer)).length < suspects : !withheld.includes(job.lostBy)
  return (worker) => fits(worker) && !atRisk.has(worker.peer) && (mayUseVoter || !voters.includes(worker.peer))
}
