import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loadRestoring } from '@mosaik/sqlite/internal'
import type { RunOptions, SeedOutcome } from '../outcome.ts'
import { ArchiverHost } from './archiver.ts'
import { checkHistory } from './checks.ts'
import { ARCHIVER_EPISODES, SERVICE_EPISODES } from './faults.ts'
import { ARCHIVER_FAULTS, HistoryRun } from './run.ts'
import type { HistoryScene } from './scene.ts'
import { SHOP_REPLICAS, ShopService } from './service.ts'

const OUTAGES_MS = [0, 500, 3_000, 8_000]
/** Discovery refuses a node whose clock is far off, so a larger error is corrected after the next fault, ms. */
const LASTING_SKEW_MS = 5_000
/** Once the faults have ended, this many rounds in a row must save every group, within this time in ms. */
const RESUMPTION = { rounds: 10, withinMs: 60_000 }

/** Runs a seed of `history`: an archiver follows a service while both meet faults, and its moments are compared with a record of the writes. */
export async function runHistorySeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'mosaik-sim-'))
  await loadRestoring() // virtual time does not wait for an import
  const run = new HistoryRun(seed, options)
  const service = new ShopService(run)
  const scene = { run, service, archiver: new ArchiverHost(run, service), scratch: scratch.path }
  return await run.play('history', seed, [JSON.stringify(run.plan)], () => play(scene))
}

/** Returns how long the moments took to resume after the last fault, in ms. */
async function play(scene: HistoryScene): Promise<number> {
  const { run, service, archiver } = scene
  await service.open()
  await run.pass(run.draw.float(0, 3_000))
  await archiver.start()
  const faultsOfService = strikeService(scene)
  await Promise.all([faultsOfService, strikeArchiver(scene, faultsOfService)])

  run.log('the faults have ended')
  const endedAt = run.now
  const first = archiver.rounds.length
  const lastRounds = (): typeof archiver.rounds => archiver.rounds.slice(first).slice(-RESUMPTION.rounds)
  await run.reach('moments-resume', RESUMPTION.withinMs, () => {
    const saved = lastRounds().filter(({ isSaved }) => isSaved).length
    return saved === RESUMPTION.rounds ? undefined : `only ${saved} of the last ${RESUMPTION.rounds} rounds have saved every group`
  })
  const healedInMs = (lastRounds()[0]?.window.to ?? run.now) - endedAt
  await archiver.stop(run.draw.pick(['stop', 'kill', 'power cut'] as const))
  service.stopWriting()
  for (const name of SHOP_REPLICAS) await service.stop(name, 'kill')
  await checkHistory(scene)
  if ((run.counts['moments checked'] ?? 0) < RESUMPTION.rounds) run.violate('moments-resume', 'the directory has too few moments')
  return healedInMs
}

async function strikeService(scene: HistoryScene): Promise<void> {
  const { run, service } = scene
  for (const episode of run.plan.episodes) {
    await run.pass(run.draw.float(0, 6_000))
    run.log(episode)
    await SERVICE_EPISODES[episode](scene, run.draw.pick(OUTAGES_MS))
    if (episode !== 'upgrade') run.count(episode)
    await service.ready()
  }
}

async function strikeArchiver(scene: HistoryScene, until: Promise<void>): Promise<void> {
  const { run, archiver } = scene
  const hasEnded = until.then(() => true)
  const isClockWrong = (): boolean => Math.abs(archiver.clock.skew) > LASTING_SKEW_MS
  for (;;) {
    if (await Promise.race([hasEnded, run.pass(run.draw.float(0, 7_000))])) break
    const wasClockWrong = isClockWrong()
    const fault = run.draw.pick(ARCHIVER_FAULTS)
    run.log(fault)
    run.count(fault)
    await ARCHIVER_EPISODES[fault](scene, run.draw.pick(OUTAGES_MS))
    if (wasClockWrong) archiver.stepClock(-archiver.clock.skew)
  }
  if (isClockWrong()) archiver.stepClock(-archiver.clock.skew)
}
