import { describePlan } from '../operations/plan.ts'
import type { RunOptions, SeedOutcome } from '../outcome.ts'
import { PLAY, type Stage } from './episodes.ts'
import { PressureLoad } from './load.ts'
import { drawPressurePlan, KIB } from './plan.ts'
import { PressureRun } from './run.ts'
import { AMPLE_BYTES, PressureService } from './service.ts'

const RECOVERY_MS = 60_000

/** Runs the simulation of a service under pressure for one seed. `nodes` is the number of replicas. */
export async function runPressureSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  const plan = drawPressurePlan(seed, options.nodes)
  const run = new PressureRun(plan, options)
  const service = new PressureService(run)
  const stage = { run, service, load: new PressureLoad(run, service) }
  const outcome = await run.play('pressure', seed, [describePlan(plan.service), plan.episodes.join(', ')], () => playEpisodes(stage))
  // Open networks would keep the simulation in memory. The closes never finish, because virtual time has stopped.
  for (const network of service.networks) network.close().catch(() => {})
  return outcome
}

/** Returns the longest time that the service took to recover from an episode, ms. */
async function playEpisodes(stage: Stage): Promise<number> {
  const { run, service, load } = stage
  for (const replica of service.replicas) await service.start(replica)
  const usualMs = await awaitFullRate(stage, Infinity)
  load.start()
  let longest = 0
  for (const episode of run.plan.episodes) {
    await run.pass(run.draw.int(1_000, 5_000))
    run.log(`episode: ${episode}`)
    run.count(episode)
    await PLAY[episode](stage)
    const ended = run.now
    run.log('the pressure has ended')
    // Another leader may be further away, and a burst may meet a snapshot.
    await awaitFullRate(stage, 2 * usualMs + 6 * run.plan.service.maxLatencyMs)
    longest = Math.max(longest, run.now - ended)
    await load.checkWrites()
    for (const { name } of service.replicas) run.world.disk(name).shape({ size: AMPLE_BYTES })
  }
  await run.rest(service.running.flatMap(({ process: { files, counters, tasks } }) => [files.group, counters.group, tasks.group]))
  return longest
}

/** Waits until all replicas are ready and vote, and a burst of writes that add data takes at most `limitMs`. Returns that time. */
async function awaitFullRate({ run, service, load }: Stage, limitMs: number): Promise<number> {
  let missing = ''
  for (const end = run.now + RECOVERY_MS; run.now <= end; await run.pass(2_000)) {
    const unready = service.running.find(({ process: { network, files, counters, tasks } }) => {
      const votes = [files, counters, tasks].map(({ group }) => group.members.value.filter(({ standing }) => standing === 'voter').length)
      return !network.isReady || Math.min(...votes) < service.replicas.length
    })
    missing = `${unready?.name} is not ready, or lacks voters`
    if (unready !== undefined) continue
    const ms = await load.timeBurst(service.running, 8, 2 * KIB)
    const outcome = await load.store(run.draw.pick(service.running).process, 0)
    if (ms !== undefined && ms <= limitMs && outcome === 'ok') return ms
    missing = `a large write ends with ${outcome}, and a burst ${ms === undefined ? 'fails' : `takes ${ms.toFixed(0)} ms, not ${limitMs.toFixed(0)}`}`
  }
  run.violate('back-at-full-rate', missing)
  return 0
}
