import { createDraw } from '../../draw.ts'
import { hasBurstsAndDates, hasLargeAppends, usesClients, usesDatabase } from '../../form.ts'
import { describePlan } from '../../operations/plan.ts'
import type { RunOptions, SeedOutcome, WorldName } from '../../outcome.ts'
import { CoordinationCluster, type KindWorkload } from './cluster.ts'
import { CHECK_MS } from './interruptions.ts'
import type { CoordinationMember } from './member.ts'
import { CoordinationOperator } from './operator.ts'
import type { Participants } from './plan.ts'
import { CoordinationRun, type KindRulebook } from './run.ts'

/** Time allowed for the remaining work after the clients have stopped, in ms. */
const DRAIN_MS = 120_000

/** The simulation of one kind of collection. */
export interface CoordinationWorld<Rule extends string, Count extends string> extends KindRulebook<Rule, Count> {
  readonly name: WorldName
  readonly needsDatabase?: boolean
  /** The shape of every seed. By default it depends on the seed's number. */
  readonly shape?: Participants
  createWorkload(run: CoordinationRun<Rule, Count>): KindWorkload
}

/** Returns the function that runs the simulation of a kind for one seed. `nodes` is the number of voters. */
export function seedRunnerOf<Rule extends string, Count extends string>(
  kind: CoordinationWorld<Rule, Count>,
): (seed: string, options?: RunOptions) => Promise<SeedOutcome> {
  return async (seed, options = {}) => {
    const run = new CoordinationRun(
      kind,
      createDraw(`${kind.name} ${seed}`),
      options,
      kind.shape ?? (usesClients(seed) ? 'clients' : 'replicas'),
    )
    run.isInDatabase = kind.needsDatabase === true || usesDatabase(seed)
    run.hasBurstsAndDates = (kind.name === 'topic' || kind.name === 'jobs') && hasBurstsAndDates(seed)
    run.hasLargeAppends = hasLargeAppends(seed)
    const workload = kind.createWorkload(run)
    const cluster = new CoordinationCluster(run, workload)
    return run.play(kind.name, seed, [describePlan(run.plan)], () => play(run, cluster, workload))
  }
}

/** Returns how long the members took to agree after the last fault, in ms. */
async function play(run: CoordinationRun, cluster: CoordinationCluster, workload: KindWorkload): Promise<number> {
  const { voters, observers, clients, episodes, leaseMs } = run.plan
  const operator = new CoordinationOperator(run, cluster, workload)
  for (let place = 0; place < voters + observers + clients.length; place++) await cluster.start(place, false)
  run.every(CHECK_MS, () => cluster.observe())
  await operator.converge()
  let healedInMs = 0
  for (const episode of run.hasBurstsAndDates ? (['step', 'step', ...episodes] as const) : episodes) {
    // A new member votes after 10 s. The longest wait lets faults meet a group in which all members do.
    await run.pass(run.draw.pick([1_000, 4_000, 11_000]))
    await run.until(() => workload.isReady?.() ?? true, DRAIN_MS)
    await operator.perform(episode)
    const healedAt = run.now
    await operator.converge()
    healedInMs = run.now - healedAt
  }
  await run.pass(leaseMs + 3_000)
  run.isWorking = false
  cluster.related?.stop()
  run.log('the clients stop')
  for (const member of cluster.members) member.stir()
  const first = cluster.members[0] as CoordinationMember
  await run.reach('work-ends', DRAIN_MS, () =>
    cluster.members.map((member) => member.unfinished ?? workload.unfinished?.(member)).find(Boolean),
  )
  await operator.converge()
  workload.conclude?.(first)
  await run.rest(cluster.members.map(({ handle }) => handle.group))
  await workload.finale?.(cluster.members)
  await Promise.all(cluster.members.map((member) => cluster.close(member)))
  return healedInMs
}
