import { mapWatch, type PeerId } from '@mosaik/core'
import type { Job, Worker } from '../logic/job.ts'
import type { WorkQueueState } from '../machine/state.ts'
import type { MemberCopy } from '../../../host/local-copy.ts'
import type { LeaseDuties, OverdueLease } from '../../../host/copy-runtime.ts'
import { lossReports } from './registration.ts'

type QueueCopy = MemberCopy<WorkQueueState<unknown, unknown>>

/** Longest time for which a command of the leader delays the end of a lease. */
const PROMPTLY = { timeout: '1s' } as const

/**
 * Makes the leader pause the workers that may be lost: those that it cannot reach, those whose leases are running out, and all
 * after an outage. A lost worker would otherwise get jobs until its lease ends, and each of them would lose that time and an
 * attempt. A worker that is alive registers again.
 */
export function superviseWorkers(replica: QueueCopy): void {
  const { group, peer, host, slot } = replica
  const open = (): Worker[] => [...replica.machine.state.queue.workers.byId.values()].filter(({ places }) => places > 0)
  replica.whileLeading((signal) => {
    const bonds = mapWatch(group.bonds, () => {
      const reachable = new Set([peer, ...group.bonds.value.map(({ peerId }) => peerId)])
      // A client has no bond. Its replica pauses its workers when their link breaks.
      const isMember = (other: PeerId): boolean =>
        group.leadership.contactWith(other).hasBonded || group.members.value.some(({ peerId }) => peerId === other)
      for (const worker of open()) if (!reachable.has(worker.peer) && isMember(worker.peer)) void pause(replica, worker)
    })
    signal.addEventListener('abort', () => bonds.close())
  })
  const duties: LeaseDuties = {
    afterOutage() {
      for (const { id } of open()) group.leadership.append(replica.addressed({ method: 'pause', args: [id] }))
    },
    beforeExpiry(overdue, isLate) {
      const ends = [...replica.machine.state.queue.workers.byId.values()].map(async (worker) => {
        const lease = overdue.get(worker.lease)
        if (lease !== undefined && hasKeptRunning(replica, worker, lease)) await endAttempts(replica, worker, lease)
        else if (worker.places > 0 && (lease !== undefined || isLate(worker.lease))) await pause(replica, worker)
      })
      return Promise.all(ends)
    },
  }
  host.leaseDuties.set(slot?.address, duties)
  replica.signal.addEventListener('abort', () => host.leaseDuties.delete(slot?.address), { once: true })
}

/** Resolves with whether the command was applied. If it was not, the end of the worker's lease has the same effect. */
function pause(replica: QueueCopy, { id }: Worker): Promise<boolean> {
  return replica.execute('pause', [id], PROMPTLY).then(
    () => true,
    () => false,
  )
}

/** Whether a worker's process has neither ended nor been blocked since its last renewal, as when only its disk has failed. */
function hasKeptRunning({ group, clock, machine }: QueueCopy, { peer, lease }: Worker, { renewedAt }: OverdueLease): boolean {
  const { silence, hasDeparted } = group.leadership.contactWith(peer)
  if (hasDeparted || renewedAt === undefined) return hasDeparted
  const overdueAfter = clock.monotonic() - renewedAt
  const timeout = machine.state.queue.time.leases.get(lease)?.timeout ?? 0
  const bond = group.bonds.value.find(({ peerId }) => peerId === peer)
  return bond !== undefined && clock.now() - bond.since >= overdueAfter && silence < timeout / 2
}

/** Reports the attempts of a worker as failed, which it cannot do itself. The end of its lease would count against its jobs. */
async function endAttempts(replica: QueueCopy, worker: Worker, { renewals }: OverdueLease): Promise<void> {
  const { queue } = replica.machine.state
  // Unlike `~expire`, a report has no condition. The applied `pause` shows that this member has missed no renewal.
  if (!(await pause(replica, worker)) || queue.time.leases.get(worker.lease)?.renewals !== renewals) return
  const jobs = Array.from(queue.index.heldBy(worker.id), (id) => queue.job(id) as Job)
  await Promise.allSettled(lossReports(replica, worker.id, jobs).map((args) => replica.execute('report', args, PROMPTLY)))
}
