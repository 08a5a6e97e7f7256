import type { SimDisk } from '@mosaik/core/testing'
import { type Call, PATIENT, type PressureLoad } from './load.ts'
import { playPipeline } from './pipeline.ts'
import { type EpisodeName, KIB, MEBIBYTE } from './plan.ts'
import type { PressureRun } from './run.ts'
import { AMPLE_BYTES, PLACES, type RunningReplica, type PressureService, type PressureProcess } from './service.ts'

/** The time within which the jobs of a lost replica start elsewhere, and a replica with a hanging disk becomes unready, ms. */
const TAKEOVER_MS = 30_000
/** The pause of the writes when the leader's store fails. On a full disk, a small log does so only when it needs a new block. */
const ELECTION_MS = 3_000
/** The number of a disk's or link's delays that a write may take. */
const DELAYS = 10
/** The time within which removed values leave the disks, ms. */
const REMOVAL_MS = 120_000

/** The bytes that one node may have in flight. A node without a limit sends them again before it learns that a voter is full. */
const WINDOW_BYTES = 2 * MEBIBYTE

export interface Stage {
  readonly run: PressureRun
  readonly service: PressureService
  readonly load: PressureLoad
}

/** Each episode begins with a healthy service without large values, and returns when its pressure has ended. */
export const PLAY: Readonly<Record<EpisodeName, (stage: Stage) => Promise<void>>> = {
  'volumes fill': volumesFill,
  'foreign files': (stage) => oneDiskFails(stage, fillWithOtherFile, ELECTION_MS),
  'hanging disk': (stage) => oneDiskFails(stage, (disk) => disk.shape({ size: AMPLE_BYTES, writeLatency: Infinity })),
  'slow disks': slowDisks,
  'throttled disks': throttledDisks,
  script,
  'slow links': slowLinks,
  'narrow link': narrowLink,
  backlog,
  import: importAtOnce,
  outage,
  'crashing job': crashingJob,
  pipeline: ({ run, service }) =>
    playPipeline(
      run,
      service.running.map(({ process }) => process.db ?? process.network.database('queues')),
    ),
}

/**
 * The volume that docs/sizing.md asks for `dataBytes` of data, without the reserve. Its fixed parts are scaled down from a `retention` of 8 MiB,
 * except 1 MiB for the results of writes in flight, which the stored snapshot and the next one both hold.
 */
function volumeFor({ plan }: PressureRun, dataBytes: number): number {
  const { retentionBytes, segmentBytes, isDatabase } = plan.service
  return 3 * dataBytes + 2 * MEBIBYTE + 16 * retentionBytes + (isDatabase ? 1 : 3) * (8 * retentionBytes + 2 * segmentBytes)
}

function anyOf({ run }: Stage, replicas: readonly RunningReplica[]): PressureProcess {
  return run.draw.pick(replicas).process
}

function othersOf({ service }: Stage, replica: RunningReplica): RunningReplica[] {
  return service.running.filter((other) => other !== replica)
}

function removeAll(stage: Stage): Promise<void> {
  return stage.load.removeAll(anyOf(stage, stage.service.running), stage.run.draw.pick(['clear', 'removeRange', 'remove', 'drop']))
}

/** Describes the first of the steady writes since `from` that has failed, or has taken longer than `ms`. */
function slowerThan({ run, load }: Stage, ms: number, from: number, counts: (call: Call) => boolean = () => true): string | undefined {
  const isSlow = (call: Call): boolean => (call.outcome === undefined ? run.now - call.began > ms : call.outcome !== 'ok' || call.ms > ms)
  const call = load.steady.find((each) => each.began >= from && counts(each) && isSlow(each))
  return (
    call &&
    `a write of ${call.replica} at ${Math.round(call.began)} ms is ${call.outcome ?? 'pending'} after ${Math.round(call.ms || run.now - call.began)} ms`
  )
}

async function drain({ run }: Stage, { tasks }: PressureProcess, rule: 'jobs-move' | 'room-can-be-freed', withinMs: number): Promise<void> {
  await run.reach(rule, withinMs, () => {
    const { waiting, delayed, active, failed } = tasks.counts
    return waiting + delayed + active + failed === 0 ? undefined : `jobs remain: ${JSON.stringify(tasks.counts)}`
  })
}

/** Calls `write` until it is refused. */
async function fill({ run }: Stage, write: (index: number) => Promise<string>): Promise<void> {
  let [index, outcome] = [0, 'ok']
  for (; outcome === 'ok' && index < 2_000; await run.pass(20)) outcome = await write(index++)
  run.log(`write ${index} ends with ${outcome}`)
  if (outcome !== 'ERR_FULL') run.violate('refusals-are-clear', `write ${index} ends with ${outcome}`)
}

/** The data outgrows all volumes, or the one that is smaller. The service stays full for a while, and a replica may restart. */
async function volumesFill(stage: Stage): Promise<void> {
  const { run, service, load } = stage
  const size = run.draw.int(1 * MEBIBYTE, 3 * MEBIBYTE)
  const small = service.choose(run.draw.pick(['all', 'all', 'leader', 'follower']))
  for (const { name } of small) run.world.disk(name).shape({ size: size + run.world.disk(name).used })
  run.log(`${small.map(({ name }) => name).join(', ')}: ${size} bytes are free`)
  await run.pass(10_000)
  const [writer, from] = [anyOf(stage, service.running), run.now]
  await fill(stage, (index) => load.store(writer, index))
  await run.pass(run.draw.int(1_000, 30_000))
  const failure = slowerThan(stage, 5_000, from, ({ outcome }) => outcome !== 'ERR_FULL')
  if (failure !== undefined) run.violate('room-can-be-freed', `beside full volumes, ${failure}`)
  if (run.draw.chance(0.4)) {
    const replica = run.draw.pick(small)
    service.kill(replica)
    await run.pass(run.draw.int(100, 5_000))
    await service.start(replica)
    await run.pass(run.draw.int(5_000, 10_000))
  }
  await removeAll(stage)
}

/** One disk is filled by another program, or hangs, while jobs run. */
async function oneDiskFails(stage: Stage, harm: (disk: SimDisk) => void, pauseMs = 900): Promise<void> {
  const { run, service, load } = stage
  const sick = service.choose(run.draw.pick(['leader', 'follower']))[0] as RunningReplica
  const healthy = anyOf(stage, othersOf(stage, sick))
  await Promise.all(Array.from({ length: 2 * service.replicas.length }, () => load.add(healthy, { ms: 5_000 })))
  await run.pass(run.draw.int(100, 3_000))
  run.log(`the disk of ${sick.name} fails`)
  harm(run.world.disk(sick.name))
  const from = run.now
  await load.storeAll(healthy, 2 * run.plan.service.segmentBytes)
  await drain(stage, healthy, 'jobs-move', from + TAKEOVER_MS + 5_000 - run.now)
  await run.pass(from + TAKEOVER_MS - run.now)
  for (const end = run.now + 10_000; run.now < end; await run.pass(1_000)) {
    const failure = slowerThan(
      stage,
      pauseMs,
      run.now - pauseMs - 1_000,
      ({ replica, wasReady }) => replica !== sick.name || (wasReady && sick.process.network.isReady),
    )
    if (failure !== undefined) run.violate('ready-means-working', failure)
  }
  run.world.disk(sick.name).shape({ size: AMPLE_BYTES })
  run.world.disk(sick.name).put('/other', new Uint8Array(0))
}

function fillWithOtherFile(disk: SimDisk): void {
  // If the stores took a third of the volume, they would count as the cause, and all writes would be refused (docs/reference/memory.md).
  disk.put('/other', new Uint8Array(disk.used < 1.75 * MEBIBYTE ? 4 * MEBIBYTE : 3 * disk.used))
  disk.shape({ size: disk.used })
}

/** Checks the steady writes and a burst while each of them waits for something that takes `delayMs`. */
async function bearDelay(stage: Stage, delayMs: number): Promise<void> {
  const { run, service, load } = stage
  const [from, limit] = [run.now, DELAYS * delayMs]
  await run.pass(run.draw.int(5_000, 25_000))
  // The burst has a fixed size, because each further `retention` of it may cost a distant replica another snapshot.
  const burst = await load.timeBurst(service.running, Math.floor(72 / service.running.length), 4 * KIB)
  if ((burst ?? Infinity) > limit)
    run.violate('slow-is-not-broken', `a burst ${burst === undefined ? 'fails' : `takes ${Math.round(burst)} ms`}`)
  await run.pass(10_000)
  const failure = slowerThan(stage, limit, from)
  if (failure !== undefined) run.violate('slow-is-not-broken', failure)
  const unready = service.running.find(({ process }) => !process.network.isReady)
  if (unready !== undefined) run.violate('slow-is-not-broken', `${unready.name} is not ready`)
}

async function slowDisks(stage: Stage): Promise<void> {
  const { run, service } = stage
  const [slow, writeLatency] = [service.choose(run.draw.pick(['all', 'all', 'leader', 'follower'])), run.draw.int(300, 2_000)]
  run.log(`the disks of ${slow.map(({ name }) => name).join(', ')} take ${writeLatency} ms`)
  for (const { name } of slow) run.world.disk(name).shape({ size: AMPLE_BYTES, writeLatency })
  await bearDelay(stage, writeLatency)
  for (const { name } of slow) run.world.disk(name).shape({ size: AMPLE_BYTES })
}

async function slowLinks(stage: Stage): Promise<void> {
  const { run, service } = stage
  const [far, roundTrip] = [service.choose(run.draw.pick(['all', 'all', 'leader', 'follower'])), run.draw.int(300, 2_000)]
  const shape = (latency: number): void => {
    for (const a of far) for (const b of othersOf(stage, a)) run.world.shapePath(a.process.endpoint, b.process.endpoint, { latency })
  }
  run.log(`round trips from ${far.map(({ name }) => name).join(', ')} take ${roundTrip} ms`)
  shape(roundTrip / 2)
  await bearDelay(stage, roundTrip)
  if (run.draw.chance(0.5)) {
    const replica = run.draw.pick(far)
    service.kill(replica)
    await service.start(replica)
    shape(roundTrip / 2)
    await run.reach('slow-is-not-broken', 30_000 + 3 * DELAYS * roundTrip, () =>
      replica.process.network.isReady ? undefined : `${replica.name} is not back`,
    )
  }
  shape(0.3)
}

/** The log takes 40 % of the disks' bandwidth, and the snapshots would take more than the rest. */
async function throttledDisks(stage: Stage): Promise<void> {
  const { run, service, load } = stage
  const [dataBytes, bandwidth] = [10 * run.plan.service.retentionBytes, 3 * run.plan.service.retentionBytes]
  const writer = anyOf(stage, service.running)
  const disks = service.running.map(({ name }) => run.world.disk(name))
  // On an ample volume, what an earlier episode has removed may stay for two hours.
  const bound = volumeFor(run, dataBytes) + Math.max(...disks.map((disk) => disk.used))
  const count = await load.storeAll(writer, dataBytes)
  for (const disk of disks) disk.shape({ size: AMPLE_BYTES, bandwidth })
  const end = run.now + 90_000
  const outcomes = await load.overwrite(writer, count, 0.4 * bandwidth, () => {
    const used = Math.max(...disks.map((disk) => disk.used))
    if (used > bound) run.violate('disks-are-bounded', `${dataBytes} bytes of data take ${used} bytes of a volume, not at most ${bound}`)
    return run.now >= end
  })
  const failure = outcomes.find((outcome) => outcome !== 'ok')
  if (failure !== undefined) run.violate('slow-is-not-broken', `a write fails with ${failure}`)
  for (const disk of disks) disk.shape({ size: AMPLE_BYTES })
  await removeAll(stage)
}

/** A script removes all values at once, gets them as results, and exits without closing. */
async function script(stage: Stage): Promise<void> {
  const { run, service, load } = stage
  await load.storeAll(anyOf(stage, service.running), 1.4 * MEBIBYTE)
  const process = await service.startScript()
  await load.removeAll(process, 'remove')
  run.world.vanish(process.endpoint)
  const snapshotBytes = (disk: SimDisk): number =>
    disk.paths().reduce((sum, path) => sum + (path.endsWith('.annex') ? disk.read(path).length : 0), 0)
  const keeper = (): string | undefined => service.replicas.find(({ name }) => snapshotBytes(run.world.disk(name)) > MEBIBYTE / 2)?.name
  await run.pass(30_000)
  if (!(await run.until(() => keeper() === undefined, REMOVAL_MS, 5_000)))
    run.violate('disks-are-bounded', `the snapshots of ${keeper()} still hold the removed values`)
}

/** A replica returns over links that the writes fill to a large part, and needs a state of many times `retention`. */
async function narrowLink(stage: Stage): Promise<void> {
  const { run, service, load } = stage
  const dataBytes = run.draw.float(1, 1.5) * MEBIBYTE
  const [bandwidth, share] = [dataBytes / 10, run.draw.float(0.3, 0.7)]
  const late = service.choose('follower')[0] as RunningReplica
  const others = othersOf(stage, late)
  service.kill(late)
  await run.pass(5_000)
  const writer = anyOf(stage, others)
  const count = await load.storeAll(writer, dataBytes)
  await service.start(late)
  const shape = (rate: number): void =>
    others.forEach(({ process }) => run.world.shapePath(process.endpoint, late.process.endpoint, { bandwidth: rate }))
  shape(bandwidth)
  // The rest of the link carries the state in 10 s / (1 - share).
  // For 10 s after a removal, the last snapshot still has the removed values (docs/reference/memory.md).
  const staleBytes = run.now - load.removal.at < 11_000 ? load.removal.count * run.plan.service.valueBytes : 0
  const end = run.now + 20_000 + (20_000 * (1 + staleBytes / dataBytes)) / (1 - share)
  run.log(`${late.name} needs ${dataBytes} bytes, and the writes take ${share.toFixed(2)} of ${Math.round(bandwidth)} bytes a second`)
  const hasCaughtUp = (): boolean => late.process.network.isReady && late.process.files.size >= count
  await load.overwrite(writer, count, share * bandwidth, () => hasCaughtUp() || run.now >= end)
  if (!hasCaughtUp()) run.violate('replicas-catch-up', `${late.name} is not ready`)
  shape(125e6)
  await removeAll(stage)
}

/** Jobs pile up to the memory limit while their queue is paused. */
async function backlog(stage: Stage): Promise<void> {
  const { run, service, load } = stage
  const writer = anyOf(stage, service.running)
  await writer.tasks.pause(PATIENT)
  await fill(stage, () => load.add(writer, { ms: 10 }, true))
  await run.pass(run.draw.int(0, 5_000))
  const resumed = await load.outcomeOf(writer.tasks.resume(PATIENT))
  if (resumed !== 'ok') run.violate('room-can-be-freed', `resume() fails with ${resumed}`)
  await drain(stage, writer, 'room-can-be-freed', 30_000)
}

/** A replica or a script without a memory limit calls for several times the limit at once. */
async function importAtOnce(stage: Stage): Promise<void> {
  const { run, service, load } = stage
  const { memoryLimit, valueBytes } = run.plan.service
  const isScript = run.draw.chance(0.5)
  const writer = isScript ? await service.startScript() : anyOf(stage, service.running)
  const outcomes = await Promise.all(
    Array.from({ length: Math.ceil((memoryLimit + 7 * MEBIBYTE) / valueBytes) }, (_, i) => load.store(writer, i)),
  )
  const failure = outcomes.find((outcome) => outcome !== 'ok' && outcome !== 'ERR_FULL')
  if (failure !== undefined) run.violate('refusals-are-clear', `a write of the import fails with ${failure}`)
  const held = load.stored.size * valueBytes
  if (held > memoryLimit + 2 * (WINDOW_BYTES + valueBytes))
    run.violate('memory-is-bounded', `the replicas hold ${held} bytes under a limit of ${memoryLimit}`)
  if (isScript) await writer.network.close()
  await removeAll(stage)
}

/** The network between all replicas is down while half of their places run jobs. */
async function outage(stage: Stage): Promise<void> {
  const { run, service, load } = stage
  const [writer, first, jobMs] = [anyOf(stage, service.running), load.jobs.length, 25_000]
  await Promise.all(Array.from({ length: (PLACES * service.replicas.length) / 2 }, () => load.add(writer, { ms: jobMs })))
  await run.pass(run.draw.int(1_000, 4_000))
  run.log('the network fails')
  for (const { process } of service.running.slice(1)) run.world.partition(process.endpoint)
  await run.pass(run.draw.int(6_000, 9_000))
  run.log('the network returns')
  run.world.heal()
  await run.pass(15_000)
  const costly = load.jobs.slice(first).find((id) => (writer.tasks.get(id)?.attempt ?? 0) > 2)
  if (costly !== undefined) run.violate('jobs-move', `job ${costly} is in attempt ${writer.tasks.get(costly)?.attempt}`)
  await drain(stage, writer, 'jobs-move', jobMs + 5_000)
}

/** A job kills each process that starts it, and the platform restarts that process after a back-off. */
async function crashingJob(stage: Stage): Promise<void> {
  const { run, service } = stage
  const backoffMs = run.draw.int(2_000, 20_000)
  const spare = Math.floor((service.replicas.length - 1) / 2)
  service.onCrash = (replica) => {
    if (service.running.length < service.replicas.length - spare)
      run.violate('one-crash-at-a-time', `${replica.name} was needed for a majority`)
    run.world.clock.after(backoffMs, () => void service.start(replica).catch(run.surprise))
  }
  await run.pass(6_000) // only a job that starts alone is known to have crashed its process
  const id = `crash at ${Math.round(run.now)}`
  // The job may kill its own caller, whose call then never ends.
  anyOf(stage, service.running)
    .tasks.add({ ms: 60_000, crashes: true }, { id, attempts: 3 })
    .catch(() => {})
  // A database refuses local reads until its restarted node has caught up.
  const showsFailure = ({ process }: RunningReplica): boolean => process.network.isReady && process.tasks.get(id)?.state === 'failed'
  const hasFailed = (): boolean => service.running.length === service.replicas.length && service.running.every(showsFailure)
  await run.reach('jobs-move', 3 * (backoffMs + TAKEOVER_MS), () =>
    hasFailed() ? undefined : `the job has started on ${service.starts.get(id)?.join(', ')}`,
  )
  await anyOf(stage, service.running).tasks.remove(id, PATIENT)
}
