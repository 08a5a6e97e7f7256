import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { MemberProcess } from '../../../collections/test/process/processes.ts'
import { createNetwork } from '../../src/index.ts'
import { Jobs, QUORUM, type ReplicaArguments, type Run, VOTERS, type WorkerReport } from './messages.ts'
import type { RunOptions } from './workers.ts'

type Replica = MemberProcess<ReplicaArguments, WorkerReport>

/**
 * Gives each of three replicas one job of `seconds`. In the part `release`, all replicas are replaced meanwhile. In the part
 * `threads`, the jobs compute in threads. Returns a summary, or throws if a job did not start exactly once.
 */
export async function playLongJobs(part: ReplicaArguments['part'], options: RunOptions): Promise<string> {
  const { seconds, leaseMs, listen, timeoutMs } = options
  const name = `${part} ${crypto.randomUUID()}`
  const replicas: Replica[] = []
  const starts: Run[] = []
  await using cleanUp = new AsyncDisposableStack()
  cleanUp.defer(() => Promise.all(replicas.map((replica) => replica.kill())).then(() => {}))
  const network = cleanUp.use(await createNetwork(name, { listen: [listen], quorum: QUORUM }))
  const queue = network.collections.writer(Jobs, { preference: 'observer' })

  const until = async (what: string, holds: () => boolean): Promise<void> => {
    for (const end = performance.now() + timeoutMs + seconds * 1_000; !holds(); await delay(10)) {
      if (performance.now() > end) assert.fail([`waited in vain for ${what}`, ...replicas.map((each) => each.recentOutput())].join('\n'))
    }
  }
  const launch = async (): Promise<void> => {
    const args = { network: name, name: `r${replicas.length}`, part, listen, leaseMs, bootstrap: network.local.addresses }
    let isReady = false
    const onReport = (report: WorkerReport): unknown => ('run' in report ? starts.push(report.run) : (isReady = true))
    replicas.push(new MemberProcess(args, onReport, join(import.meta.dirname, 'replica.ts')))
    await until(`${args.name} to be ready`, () => isReady)
  }

  await Promise.all(Array.from({ length: VOTERS }, launch))
  await until('all voters', () => queue.group.members.value.filter(({ standing }) => standing === 'voter').length === VOTERS)
  const old = [...replicas]
  await Promise.all(old.map(() => queue.add(seconds * 1_000)))
  await until('a job on each replica', () => starts.length >= VOTERS)
  const { term, lineage } = queue.group
  if (part === 'release') {
    // As in Kubernetes, the release continues when a replacement is ready, while the old replica is still stopping.
    for (const replica of old) {
      replica.say('stop')
      await launch()
    }
    for (const replica of old) assert.equal(await replica.over, 'exit code 0, signal null', replica.recentOutput())
  }
  await until('the jobs to be completed', () => queue.counts.completed === VOTERS || starts.length > VOTERS)
  assert.equal(starts.length, VOTERS, `a job started again: ${JSON.stringify(starts)}`)
  assert.equal(queue.group.lineage, lineage, 'the queue lost its majority')
  if (part === 'threads') assert.equal(queue.group.term, term, 'there was an election')
  const how = part === 'release' ? 'through a rolling release' : 'in threads, without a lost lease or an election'
  return `completed ${VOTERS} jobs of ${seconds} s with one start each, ${how}`
}
