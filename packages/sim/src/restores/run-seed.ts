import { describePlan } from '../operations/plan.ts'
import type { RunOptions, SeedOutcome } from '../outcome.ts'
import { ClientProgram, type Contents, contentsOf } from './client.ts'
import { judge } from './oracle.ts'
import { RestoreRun } from './run.ts'
import { REPLICAS, RestoredService, type ServiceNode } from './service.ts'

/** Time for the merge of a returning replica's state, and for a consumer's new lease, ms. */
const MERGE_MS = 45_000

/** Runs a seed of `database` in which volumes return from copies, while a client keeps running. */
export function runRestoreSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  const run = new RestoreRun(seed, options)
  return run.play('database', seed, [describePlan(run.plan)], () => play(run, new RestoredService(run)))
}

/** Returns how long the service took to become ready after the last replica had returned, in ms. */
async function play(run: RestoreRun, service: RestoredService): Promise<number> {
  const { draw, plan } = run
  for (const name of REPLICAS) await service.start(name)
  const client = await service.start('client')
  const program = new ClientProgram(run, client)
  await service.ready()
  await program.work(draw.int(1, 20))
  await run.pass(3_000)

  const restored = draw.some(REPLICAS, plan.restored)
  const others = REPLICAS.filter((name) => !restored.includes(name))
  const copies = restored.map((name) => service.copy(name))
  const copiedAt = run.now
  await elect(run, service)
  await program.work(plan.steps.lost)
  run.count('idle periods before a loss', Number(plan.isIdle))
  if (plan.isIdle) await run.pass(draw.pick([1_500, 30_000]))
  const inFlight = plan.isIdle ? undefined : program.step()
  await run.pass(draw.float(0, 10))

  const lostAt = run.now
  for (const name of plan.keepsRunning ? others : []) service.cutOff(name)
  for (const name of plan.keepsRunning ? restored : REPLICAS) await service.stop(name, draw.pick(['kill', 'power cut'] as const))
  await run.pass(plan.outageMs)
  for (const restore of copies) restore()
  run.count(plan.restored === 1 ? 'restores of one volume' : plan.restored === 2 ? 'restores of two volumes' : 'restores of all volumes')
  service.isRewritten = plan.restored > 1
  for (const name of restored) await service.start(name)
  if (service.isRewritten) await serveOldData(run, service, program, client, inFlight)

  for (const name of others) await service.bringBack(name)
  const returnedAt = run.now
  await service.ready()
  const healedInMs = run.now - returnedAt
  await inFlight
  await run.pass(MERGE_MS)
  await service.ready()
  await program.work(3)
  await run.pass(1_000)
  const replicas: Contents[] = []
  for (const name of REPLICAS) replicas.push(await contentsOf(service.running.get(name) as ServiceNode))
  judge(run, program, { copiedAt, lostAt }, replicas, await contentsOf(client))
  if (!service.isRewritten && run.counts['read loops that reject'] !== 0)
    run.violate('clients-start-again', 'the read loop has rejected, although the group has lost nothing')
  for (const name of [...service.running.keys()].toReversed()) await service.stop(name, 'close')
  return healedInMs
}

async function elect(run: RestoreRun, service: RestoredService): Promise<void> {
  const { elections } = run.plan
  run.count('elections before a loss', Number(elections !== 'none'))
  if (elections === 'transfer') await service.running.get('a')?.db.group.transferLeadership()
  if (elections.startsWith('full stop')) {
    for (const name of REPLICAS) await service.stop(name, 'kill')
    for (const name of REPLICAS) await service.start(name)
    await service.ready()
  }
  for (const name of elections.endsWith('rollout') ? REPLICAS : []) {
    await service.stop(name, 'close')
    await service.start(name)
    await service.ready()
  }
}

/** Lets the client work on the restored volumes alone. In half of the seeds it is away until their log has outgrown what it has seen. */
async function serveOldData(
  run: RestoreRun,
  service: RestoredService,
  program: ClientProgram,
  client: ServiceNode,
  inFlight: Promise<void> | undefined,
): Promise<void> {
  if (run.draw.chance(0.5)) {
    service.cutOff('client')
    await service.ready()
    await program.workAt(service.reachable, 2 * run.plan.steps.lost + 10)
    await service.bringBack('client')
  }
  await service.ready()
  await inFlight
  await program.work(run.plan.steps.meanwhile)
  if (client.contradictions.length === 1) run.count('clients that start again')
  else run.violate('clients-start-again', `the client has warned ${client.contradictions.length} times of one restore`)
}
