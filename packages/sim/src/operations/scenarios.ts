import { defineMap, groupKey } from '@mosaik/node'
import { createPass, passValidator } from '../network/actors/pass.ts'
import type { OperationsCluster, Process, ProcessRole } from './cluster.ts'
import type { Load } from './load.ts'
import type { Operator } from './operator.ts'
import type { OperationsPlan, SystemPlan } from './plan.ts'
import { REPLICA_CALL_MS } from './replica.ts'
import type { ObservedReplica } from './replica.ts'
import type { OperationsRun } from './run.ts'

export interface ScenarioContext {
  readonly run: OperationsRun
  readonly cluster: OperationsCluster
  readonly load: Load
  readonly operator: Operator
}

/** A hand-written situation that random operations reach too rarely. The seed still decides latencies and timing. */
export interface Scenario {
  readonly system?: Partial<SystemPlan>
  play(stage: ScenarioContext): Promise<void>
}

const LONG_TIMEOUT_MS = 120_000
/**
 * Time after which a newly started writer can be assumed to have become a voter, if the group needs another voter, in
 * ms.
 */
const PROMOTED_MS = 12_000

/** The default configuration of a hand-written scenario. Snapshots are frequent, but no store ever prunes its log. */
const SYSTEM: Omit<SystemPlan, 'maxLatencyMs'> = {
  kinds: ['vec'],
  capacity: undefined,
  storage: 'memory',
  keepsIdentity: false,
  writers: 0,
  readers: 0,
  quorum: undefined,
  retention: { entries: 8, bytes: 65_536, resubmitBytes: 2 ** 24 },
  preload: { writes: 0, valueBytes: 0 },
  stallsAtStart: false,
  writesPerSecond: 0,
  burst: 0,
  callsAtOnce: false,
}

const SCENARIOS: readonly Scenario[] = [
  { play: killedRollout, system: { writers: 3 } },
  { play: killAfterRollout, system: { writers: 3, writesPerSecond: 2 } },
  { play: jobsBesideReader },
  { play: hangingDisk, system: { storage: 'disk' } },
  { play: narrowLink },
  { play: closeDuringTransfer, system: { closeTimeoutMs: LONG_TIMEOUT_MS } },
  { play: slowFirstDial },
  { play: growthUnderLoad },
  { play: sleepThroughTwoLineages },
  { play: longAncestry },
  { play: lateJoinersInFork },
  { play: refusedLock, system: { kinds: ['map'] } },
  { play: closeDuringMerge },
  { play: closeAfterHeal, system: { writers: 3 } },
  { play: nodeWithoutTicket, system: { writers: 3 } },
  { play: mergeDuringResubmission, system: { writers: 3 } },
]

/**
 * Returns the hand-written scenario for a seed, if it has one. In each block of 200 seeds, seed 38 runs the first
 * scenario, seed 39 the second, and so on. That way `pnpm test` covers them all.
 */
export function scenarioOf(seed: string): Scenario | undefined {
  return SCENARIOS[(Number(seed) % 200) - 38]
}

export function planOf(scenario: Scenario, { seed, system }: OperationsPlan): OperationsPlan {
  return { seed, system: { ...SYSTEM, maxLatencyMs: system.maxLatencyMs, ...scenario.system }, operations: [] }
}

/**
 * Scenario: a rolling deployment that kills each writer a few seconds after its replacement is online. The time between
 * two kills is much shorter than the timeout for a dead voter.
 */
async function killedRollout(stage: ScenarioContext): Promise<void> {
  const { run, cluster, load } = stage
  await run.pass(PROMOTED_MS)
  for (const old of run.draw.some(cluster.writers, Infinity)) {
    const successor = await start(stage)
    await run.until(() => isOnline(successor), REPLICA_CALL_MS)
    await run.pass(run.draw.int(3_000, 5_000))
    await cluster.end([old], 'kill', false)
    if (!(await load.add(successor, REPLICA_CALL_MS)))
      run.violate('writes-continue', `${successor.name} cannot write after the kill of ${old.name}`)
  }
}

/**
 * Scenario: kills the leader right after a rolling deployment. The group must keep its majority.
 *
 * That works only if the new processes are already voters. A new process normally has to wait before it is promoted to
 * voter. The scenario checks that this wait is skipped when the process replaces an old voter.
 */
async function killAfterRollout({ run, cluster, operator }: ScenarioContext): Promise<void> {
  await run.pass(PROMOTED_MS)
  await operator.perform({ type: 'rolling', ending: 'close', surge: true, gapMs: 2_000 })
  await cluster.end(cluster.writers.filter(isLeader), 'kill', false)
}

async function hangingDisk(stage: ScenarioContext): Promise<void> {
  const { run, cluster, load, operator } = stage
  // Give each simulated disk the clock of a separate endpoint. Disk operations wait on that clock, so pausing the
  // endpoint makes the disk hang.
  const drives = await Promise.all([1, 2, 3].map(() => run.world.endpoint('drives')))
  for (const { clock } of drives) await cluster.start({ ...cluster.createMachine('writer', true, 0), diskClock: clock })
  await operator.settle()
  await run.pass(PROMOTED_MS)
  const leader = cluster.writers.find(isLeader) as Process
  const drive = drives[cluster.writers.indexOf(leader)] as (typeof drives)[number]
  run.availability.allow('pause', `the disk of ${leader.name} hangs`)
  run.world.pause(drive)
  const others = cluster.writers.filter((writer) => writer !== leader)
  load.write(5, others)
  await load.add(run.draw.pick(others), REPLICA_CALL_MS)
  if (!(await run.until(() => others.some(isLeader), REPLICA_CALL_MS)))
    run.violate('roles-follow-health', `${leader.name} still leads, ${REPLICA_CALL_MS} ms after its disk began to hang`)
  await add(stage, run.draw.pick(others), 3)
  run.world.resume(drive)
}

/**
 * Scenario: a new reader receives a large state over a slow link, which takes longer than the heartbeat timeout. Its
 * connection to the group (its bond) must survive the transfer.
 */
async function narrowLink(stage: ScenarioContext): Promise<void> {
  const { run } = stage
  const [, reader] = await joinLargeState(stage, 'reader', run.draw.int(30_000, 50_000))
  const isBonded = (): boolean => replicaOf(reader).handle.group.bonds.value.length > 0
  await run.until(isBonded, REPLICA_CALL_MS)
  await run.until(() => isOnline(reader) || !isBonded(), LONG_TIMEOUT_MS)
  if (!isBonded()) run.violate('roles-follow-health', `the bond of ${reader.name} has ended while its state was arriving`)
}

async function closeDuringTransfer(stage: ScenarioContext): Promise<void> {
  const { run, cluster } = stage
  const [old, successor] = await joinLargeState(stage, 'writer', run.draw.int(100_000, 200_000))
  await run.until(() => replicaOf(successor).handle.group.leader !== undefined, REPLICA_CALL_MS)
  await run.pass(run.draw.int(0, 2_000))
  await cluster.end([old], 'close', false)
}

/** Scenario: a new node's first dial is slow. Its first write must still go to the existing lineage. */
async function slowFirstDial(stage: ScenarioContext): Promise<void> {
  const { run, cluster, load, operator } = stage
  const first = await start(stage)
  await operator.settle()
  run.availability.allow('pause', 'a dial is slow')
  cluster.pause(first)
  void run.pass(run.draw.int(3_500, 4_500)).then(() => cluster.resume(first))
  await load.add(await start(stage), LONG_TIMEOUT_MS)
}

/**
 * Scenario: writes follow each other faster than a round trip, so the learners never have the newest entry. They must
 * still become voters.
 */
async function growthUnderLoad(stage: ScenarioContext): Promise<void> {
  const { run, load, operator } = stage
  const first = await start(stage)
  await operator.settle()
  for (const { network } of [await start(stage), await start(stage)])
    run.world.shapePath(first.network, network, { latency: run.draw.int(80, 120) })
  const voters = (): number => replicaOf(first).handle.group.members.value.filter(({ standing }) => standing === 'voter').length
  for (const end = run.now + 2 * PROMOTED_MS; voters() < 3; await run.pass(50)) {
    if (run.now > end) return run.violate('roles-follow-health', `only ${voters()} of three writers are voters after ${2 * PROMOTED_MS} ms`)
    load.write(1, [first])
  }
}

/**
 * Scenario: a voter is paused while the others start a child lineage, and later a child of that child. When the voter
 * resumes, it must join the newest lineage, and must not start a child lineage of its own.
 */
async function sleepThroughTwoLineages(stage: ScenarioContext): Promise<void> {
  const { run, cluster, operator } = stage
  const server = await start(stage)
  await operator.settle()
  const sleeper = await start(stage)
  await run.pass(PROMOTED_MS)
  run.availability.allow('lineage', 'a voter sleeps')
  cluster.pause(sleeper)
  await operator.settle()
  await start(stage)
  await operator.settle()
  await cluster.end([server], 'kill', false)
  await operator.settle()
  run.availability.allow('pause', 'the sleeper wakes')
  cluster.resume(sleeper)
}

/**
 * Scenario: short-lived processes (jobs) write to the group one after another, while one reader stays up. Each job must
 * be able to write within the default timeout.
 *
 * The earlier jobs were the group's voters. A new job would miss the timeout if it waited for them to return. It need
 * not wait, because the reader knows that they have left for good.
 */
async function jobsBesideReader(stage: ScenarioContext): Promise<void> {
  await start(stage, 'reader')
  await runJobs(stage, 6, REPLICA_CALL_MS)
}

/**
 * Scenario: a lineage (one history of a group) gets more ancestors than its list of ancestors can hold. An ancestor is
 * an earlier lineage whose log it continues.
 *
 * Short-lived jobs write to the group, one after another. Each job starts a new lineage that continues the previous
 * one, and so adds an ancestor. Two readers stay up throughout, and are the only members with the whole log.
 */
async function longAncestry(stage: ScenarioContext): Promise<void> {
  const { cluster, operator } = stage
  await start(stage, 'reader')
  await start(stage, 'reader')
  await runJobs(stage, 18, LONG_TIMEOUT_MS)
  // Prepare two lineages that have different lists of ancestors.
  //
  // Add two writers. The first becomes the only voter, while the second is still a learner. `fork` below then puts them
  // on different sides of a partition:
  // - The first writer stays in its lineage.
  // - The second cannot reach any voter, so it starts a child lineage (a new one that continues the old log). That
  //   lineage has one more ancestor.
  for (let n = 0; n < 2; n++) {
    await start(stage)
    await operator.settle()
  }
  await fork(stage)
  cluster.heal()
}

/**
 * Scenario: two lineages merge, and the members that make contact first have only part of the log.
 *
 * Each lineage has two members: a founder with the whole log, and a late joiner that has only the end of the log. The
 * link between the two founders is slow, so each late joiner reaches the other lineage before its founder does.
 */
async function lateJoinersInFork(stage: ScenarioContext): Promise<void> {
  const { run, cluster, operator } = stage
  const founders = [await start(stage), await start(stage)] as const
  await operator.settle()
  await fork(stage)
  for (const founder of founders) {
    await add(stage, founder, 30)
    await replicaOf(founder).call({ method: 'popFront', args: [], values: [] })
    const joiner = await start(stage, 'reader', founder.machine.side)
    await run.until(() => isOnline(joiner), REPLICA_CALL_MS)
    await add(stage, founder, 5)
  }
  run.world.shapePath(founders[0].network, founders[1].network, { latency: run.draw.int(100, 200) })
  cluster.heal()
}

/**
 * Scenario: each of two members holds a lock. During a partition, each tries and fails to take the other's lock, and
 * then releases its own. The failed attempts must not take effect when the two sides merge, although both locks are
 * free by then.
 */
async function refusedLock(stage: ScenarioContext): Promise<void> {
  const { cluster, load, operator } = stage
  const replicas = [replicaOf(await start(stage)), replicaOf(await start(stage))]
  const take = (replica: ObservedReplica, lock: number): Promise<boolean> => {
    const { values } = load.addition(0)
    return replica.call({ method: 'compareExchange', args: [-1 - lock, undefined, ...values], values })
  }
  await operator.settle()
  for (const [i, replica] of replicas.entries()) await take(replica, i)
  await fork(stage)
  for (const [i, replica] of replicas.entries()) {
    await take(replica, 1 - i)
    await replica.call({ method: 'remove', args: [-1 - i], values: [] })
  }
  cluster.heal()
}

/**
 * Scenario: a member is closed in the middle of a merge of two lineages. The member is alone in the lineage that is
 * being absorbed, so it has to send its state to the surviving lineage. The scenario closes the member as soon as it
 * follows the surviving lineage's leader, while several chunks of its state are still unsent.
 */
async function closeDuringMerge(stage: ScenarioContext): Promise<void> {
  const { run, cluster, operator } = stage
  const writers = [await start(stage), await start(stage)]
  const merging = (): Process[] =>
    writers.filter((writer) => replicaOf(writer).isMerging && replicaOf(writer).handle.group.leader !== undefined)
  await operator.settle()
  await fork(stage)
  for (const writer of writers) await add(stage, writer, 20, 100_000)
  cluster.heal()
  await run.until(() => merging().length > 0, LONG_TIMEOUT_MS, 2)
  await cluster.end(merging(), 'close', false)
}

/** Scenario: a member that has continued alone is closed just after the network heals. It must merge or warn. */
async function closeAfterHeal(stage: ScenarioContext): Promise<void> {
  const { run, cluster } = stage
  const [other, alone] = cluster.writers as [Process, Process]
  await run.pass(PROMOTED_MS)
  await fork(stage, { isByHand: false })
  await add(stage, alone, 3)
  const written = replicaOf(alone).shown()
  cluster.heal()
  await run.pass(run.draw.around(500))
  await cluster.end([alone], 'close', false)
  const isMerged = await run.until(() => replicaOf(other).shown() === written, REPLICA_CALL_MS)
  if (!isMerged && !alone.warnings.some((text) => text.includes('closed with work remaining')))
    run.violate('nothing-lost', `${alone.name} has closed without merging its writes, and without a warning`)
}

/** Scenario: a node opens a collection whose ticket it lacks. It is less than a quorum, so the founders must not wait for it. */
async function nodeWithoutTicket({ run, cluster }: ScenarioContext): Promise<void> {
  const [founder, other, stranger] = cluster.writers as [Process, Process, Process]
  const guarded = defineMap('guarded', {}, { requireTicket: passValidator, quorum: 2 })
  for (const { network } of [founder, other]) network.discovery.addTicket(createPass('never'))
  stranger.network.collections.reader(guarded)
  await run.pass(run.draw.int(500, 2_000))
  other.network.collections.writer(guarded)
  const { group } = founder.network.collections.writer(guarded)
  await run.reach('replicas-converge', 5_000, () => (group.isOnline ? undefined : `${founder.name} waits beside a node without a ticket`))
}

/**
 * Scenario: a plain group has three lineages. A member resubmits its commands to the second, and moves on to the third
 * before it has finished. It has more commands than the 256 that can be in flight.
 */
async function mergeDuringResubmission({ run, cluster }: ScenarioContext): Promise<void> {
  const [first, second, third] = cluster.writers as [Process, Process, Process]
  run.availability.allow('fork', 'the network is cut')
  const connectSecond = run.world.partition(first.network, second.network)
  const connectThird = run.world.partition(third.network)
  const counters = [new Counter(), new Counter(), new Counter()] as const
  // The lineage with more commands survives a merge.
  const counts = [300, 310, 700] as const
  await Promise.all(
    cluster.writers.map(async ({ network }, i) => {
      const group = network.groups.join({ key: groupKey('counter'), machine: counters[i] as Counter, resubmit: true })
      for (let n = 0; n < (counts[i] as number); n++) await group.execute(1, { timeout: LONG_TIMEOUT_MS })
    }),
  )
  connectSecond()
  await run.until(() => counters[1].total >= counts[1] + 256, LONG_TIMEOUT_MS, 1)
  run.world.shapePath(first.network, second.network, { latency: 400 })
  connectThird()
  // The second member has the first 256 commands too. It must not bring them before the first member sends the rest.
  await run.until(() => counters[1].total >= counts[2], LONG_TIMEOUT_MS, 1)
  void run.pass(3_000).then(run.world.partition(second.network, third.network))
  const expected = counts[0] + counts[1] + counts[2]
  await run.reach('nothing-lost', LONG_TIMEOUT_MS, () => {
    const wrong = counters.find(({ total }) => total !== expected)
    return wrong && `a member has applied ${wrong.total} of ${expected} commands`
  })
}

class Counter {
  readonly name = 'counter'
  total = 0
  apply(amount: number): void {
    this.total += amount
  }
  query(): number {
    return this.total
  }
  snapshot(): number {
    return this.total
  }
  install(total: number): void {
    this.total = total
  }
}

/**
 * Starts a writer and fills its collection with 2 MB of data. Then starts a second process with the given `role`, and
 * limits the link between the two to `bandwidth` bytes per second. Returns both processes.
 */
async function joinLargeState(stage: ScenarioContext, role: ProcessRole, bandwidth: number): Promise<[Process, Process]> {
  const { run, operator } = stage
  const first = await start(stage)
  await operator.settle()
  await add(stage, first, 20, 100_000)
  run.availability.allow('pause', 'a link is narrow')
  const second = await start(stage, role)
  run.world.shapePath(first.network, second.network, { bandwidth, latency: 40 })
  return [first, second]
}

/**
 * Splits the network into two sides, with the processes assigned to them in turn. Then waits until each side has its
 * own leader.
 */
async function fork({ run, cluster, operator }: ScenarioContext, { isByHand = true } = {}): Promise<void> {
  run.availability.allow('fork', 'the network is cut')
  await run.pass(100)
  for (const [i, { machine }] of cluster.running.entries()) machine.side = i % 2
  cluster.partition(2)
  await run.pass(6_000)
  if (isByHand) operator.recover()
  await run.until(() => cluster.running.every(isOnline), LONG_TIMEOUT_MS)
}

async function runJobs(stage: ScenarioContext, runs: number, timeout: number): Promise<void> {
  const { run, cluster, load } = stage
  for (let n = 0; n < runs; n++) {
    const job = await start(stage)
    if (!(await load.add(job, timeout)))
      run.violate('replicas-converge', `the write of the job ${job.name} did not succeed within ${timeout} ms`)
    await run.pass(0)
    await cluster.end([job], 'close', false)
  }
}

async function add({ load }: ScenarioContext, process: Process, count: number, valueBytes = 0): Promise<void> {
  for (let n = 0; n < count; n++) await load.add(process, REPLICA_CALL_MS, valueBytes)
}

function start({ cluster }: ScenarioContext, role: ProcessRole = 'writer', side = 0): Promise<Process> {
  return cluster.start(cluster.createMachine(role, false, side))
}

function replicaOf({ replicas }: Process): ObservedReplica {
  return replicas[0] as ObservedReplica
}

function isOnline(process: Process): boolean {
  return replicaOf(process).handle.isOnline
}

function isLeader(process: Process): boolean {
  return replicaOf(process).handle.group.isLeader
}
