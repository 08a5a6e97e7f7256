import { STORES } from './record.ts'
import { restoreMoment, restoreVolumes } from './restore.ts'
import type { HistoryScene } from './scene.ts'
import type { ArchiverFault, ServiceFault } from './run.ts'
import { SHOP_REPLICAS } from './service.ts'

/** Plays a fault, and resolves when it has ended. */
type Episode = (scene: HistoryScene, outageMs: number) => Promise<void>

export const SERVICE_EPISODES: Readonly<Record<ServiceFault | 'upgrade', Episode>> = {
  'killed leaders': async ({ run, service }, outageMs) => {
    const store = run.draw.pick(STORES)
    const leader = SHOP_REPLICAS.find((name) => service.replica(name).stores[store].group.isLeader) ?? 'a'
    await service.stop(leader, run.draw.pick(['kill', 'power cut'] as const))
    await run.pass(outageMs)
    await service.start(leader)
  },
  'power cuts of all replicas': async ({ run, service }, outageMs) => {
    for (const name of SHOP_REPLICAS) await service.stop(name, 'power cut')
    await run.pass(outageMs)
    for (const name of SHOP_REPLICAS) await service.start(name)
  },
  // The archiver still reaches the replica, whose state becomes stale.
  'isolated replicas': async ({ run, service }, outageMs) => {
    const isolated = run.draw.pick(SHOP_REPLICAS)
    const others = SHOP_REPLICAS.filter((name) => name !== isolated).map((name) => service.replica(name).network)
    run.log(`separate ${isolated} from the other replicas`)
    const heal = run.world.partition(service.replica(isolated).network, others)
    await run.pass(4_000 + outageMs)
    heal()
  },
  'full disks of a replica': async ({ run, service }, outageMs) => {
    const name = run.draw.pick(SHOP_REPLICAS)
    const disk = run.world.disk(name)
    service.full = name
    disk.shape({ size: disk.used })
    await run.pass(2_000 + outageMs)
    await service.stop(name, 'kill')
    disk.shape({})
    await service.start(name)
    service.full = undefined
  },
  'restores of a moment': restoreMoment,
  'restores of the volumes': restoreVolumes,
  upgrade,
}

export const ARCHIVER_EPISODES: Readonly<Record<ArchiverFault, Episode>> = {
  'killed archivers': restartAfter('kill'),
  'power cuts of the archiver': restartAfter('power cut'),
  'stopped archivers': restartAfter('stop'),
  'isolated archivers': async ({ run, archiver }, outageMs) => {
    const heal = run.world.partition(archiver.network)
    await run.pass(outageMs)
    heal()
  },
  'archivers that reach one replica': async ({ run, service, archiver }, outageMs) => {
    const others = run.draw.some(SHOP_REPLICAS, 2).map((name) => service.replica(name).network)
    const heal = run.world.partition(archiver.network, others)
    await run.pass(outageMs)
    heal()
  },
  'full disks of the archiver': async ({ run, archiver }, outageMs) => {
    const free = archiver.fillDisk(run.draw.int(0, 2_000))
    await run.pass(2_000 + outageMs)
    free()
  },
  'clock steps forward': async ({ run, archiver }) => archiver.stepClock(drawStep(run.draw)),
  'clock steps back': async ({ run, archiver }) => archiver.stepClock(-drawStep(run.draw)),
}

function drawStep(draw: HistoryScene['run']['draw']): number {
  return draw.int(1, draw.pick([1_000, 20_000, 3_600_000]))
}

function restartAfter(how: 'stop' | 'kill' | 'power cut'): Episode {
  return async ({ run, archiver }, outageMs) => {
    await archiver.stop(how)
    await run.pass(outageMs)
    await archiver.start()
  }
}

/** Removes `compatibleWith` in a rollout, and raises the levels of the database and of SQLite. */
async function upgrade({ run, service }: HistoryScene): Promise<void> {
  service.release = undefined
  for (const name of SHOP_REPLICAS) {
    await service.stop(name, 'close')
    await service.start(name)
    await service.ready()
  }
  for (const store of ['database', 'sql'] as const) {
    const group = service.replica('a').stores[store].group
    const levelOf = (): number => (group as unknown as { level: number }).level
    const before = levelOf()
    await group.upgrade()
    run.log(`the level of the ${store} goes from ${before} to ${levelOf()}`)
    run.count('risen levels', Number(levelOf() > before))
  }
}
