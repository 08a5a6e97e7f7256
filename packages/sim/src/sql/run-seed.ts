import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { MosaikError } from '@mosaik/core'
import { loadRestoring } from '@mosaik/sqlite/internal'
import type { Draw } from '../draw.ts'
import type { RunOptions, SeedOutcome } from '../outcome.ts'
import { Bank, editionScript } from './bank.ts'
import { SQL_FAULTS, type SqlFault, SqlRun } from './run.ts'
import { SQL_REPLICAS, type SqlNode, SqlService } from './service.ts'

const RESTORES = 3
/** Small parts give a small file as many steps as a large one has. */
const PART_BYTES = 8_192
/** Time within which the group must have dropped an abandoned file, ms. */
const DISCARD_MS = 40_000

type Restoring = Awaited<ReturnType<typeof loadRestoring>>

interface RestorePlan {
  readonly edition: number
  readonly rows: number
  readonly fault: SqlFault | undefined
  /** The fault strikes at this share of the staging, or this many ms after the command has asked for the replacement. */
  readonly at: { readonly share: number } | { readonly ms: number }
  readonly outageMs: number
  readonly hasOpenTransaction: boolean
}

interface Scene {
  readonly run: SqlRun
  readonly service: SqlService
  readonly bank: Bank
  readonly directory: string
  readonly restoring: Restoring
}

function drawRestore(draw: Draw, edition: number): RestorePlan {
  return {
    edition,
    rows: draw.int(20, 300),
    fault: draw.chance(0.9) ? draw.pick(SQL_FAULTS) : undefined,
    at: draw.chance(0.45) ? { share: draw.float(0, 1) } : { ms: Math.round(draw.float(0, draw.pick([10, 100, 2_000]))) },
    outageMs: draw.pick([0, 300, 3_000, 30_000]),
    hasOpenTransaction: draw.chance(0.5),
  }
}

/** Runs a seed of `sql`: restores into a running group of `openSql`, each under one fault. */
export async function runSqlSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-sim-'))
  const restoring = await loadRestoring()
  const run = new SqlRun(seed, options)
  const logEntries = run.draw.pick([8, 4_096])
  const plans = Array.from({ length: RESTORES }, (_, i) => drawRestore(run.draw, i + 1))
  for (const plan of plans) await prepare(restoring, directory.path, plan)
  const scene = { run, service: new SqlService(run, logEntries), bank: new Bank(run), directory: directory.path, restoring }
  const described = [`the logs keep ${logEntries} entries`, ...plans.map((plan) => JSON.stringify(plan))]
  return await run.play('sql', seed, described, () => play(scene, plans))
}

async function prepare({ prepareRestore }: Restoring, directory: string, { edition, rows }: RestorePlan): Promise<void> {
  const from = join(directory, `plain-${edition}.db`)
  {
    using db = new DatabaseSync(from)
    db.exec(`PRAGMA synchronous = OFF; ${editionScript(edition, rows)}`)
  }
  await prepareRestore(from, join(directory, `${edition}.db`), { signal: new AbortController().signal, mustBlock: true })
}

/** Returns how long the service took to become ready after the last fault, in ms. */
async function play(scene: Scene, plans: readonly RestorePlan[]): Promise<number> {
  const { run, service, bank } = scene
  for (const name of SQL_REPLICAS) await service.start(name)
  const pod = await service.start('pod')
  await service.ready()
  await pod.sql.executeMultiple(editionScript(0, 50))
  for (const name of service.running.keys()) work(scene, name)
  let healedInMs = 0
  for (const plan of plans) {
    await run.pass(run.draw.float(0, 3_000))
    await restore(scene, plan)
    const endedAt = run.now
    await service.ready()
    healedInMs = run.now - endedAt
  }
  await run.pass(2_000)
  bank.isOpen = false
  await run.pass(DISCARD_MS)
  const edition = await bank.read(pod.sql)
  for (const name of SQL_REPLICAS) {
    const to = join(scene.directory, `${name}.db`)
    await service.running.get(name)?.sql.group.backup({ to })
    bank.judge(name, to, edition)
  }
  for (const name of [...service.running.keys()].toReversed()) await service.close(name)
  return healedInMs
}

function work({ run, service, bank }: Scene, name: string): void {
  const node = service.running.get(name) as SqlNode
  bank.work(node.sql, () => service.running.get(name) === node).catch(run.surprise)
}

/** Plays one restore, and returns when it and its fault have ended. */
async function restore(scene: Scene, plan: RestorePlan): Promise<void> {
  const { run, service, bank } = scene
  const name = `command ${plan.edition}`
  const { sql } = await service.start(name)
  await service.ready()
  const stop = new AbortController()
  const killed = Promise.withResolvers<void>()
  let fault: Promise<void> | undefined
  const strike = (when: 'while a file is staged' | 'around the replacement'): void => {
    if (plan.fault === undefined || fault !== undefined) return
    run.count(plan.fault)
    run.count(`faults ${when}`)
    if (plan.fault === 'stopped command') stop.abort()
    if (plan.fault === 'killed command') {
      service.cutPower(name)
      killed.resolve()
    }
    fault = strikeReplicas(scene, plan)
  }
  let struck: Promise<void> | undefined
  const onLoad = (): void => {
    bank.possible = [...bank.possible, plan.edition]
    if ('ms' in plan.at) struck = run.pass(plan.at.ms).then(() => strike('around the replacement'))
  }
  const onStaged = (share: number): void => {
    if ('share' in plan.at && share >= plan.at.share) strike('while a file is staged')
  }
  await Promise.race([command(scene, plan, sql, { signal: stop.signal, onStaged, onLoad }), killed.promise])
  await struck
  await fault
  await service.close(name)
}

interface CommandHooks {
  readonly signal: AbortSignal
  onStaged(share: number): void
  onLoad(): void
}

/** Does what `mosaik restore` does, and tells the oracle what its outcome promises. */
async function command(scene: Scene, plan: RestorePlan, sql: SqlNode['sql'], { signal, onStaged, onLoad }: CommandHooks): Promise<void> {
  const { run, service, bank, directory, restoring } = scene
  const { edition, rows } = plan
  try {
    await using restoration = restoring.restoreInto(sql)
    await restoration.check({ signal })
    const onProgress = (bytes: number): void => onStaged(bytes / (1_000 * rows))
    await restoration.stage(join(directory, `${edition}.db`), { signal, onProgress, partBytes: PART_BYTES })
    if (plan.hasOpenTransaction) {
      const { promise, resolve } = Promise.withResolvers<void>()
      void bank.move((service.running.get('pod') as SqlNode).sql, run.draw.float(50, 3_000), resolve).then(resolve)
      await promise
      run.count('restores behind an open transaction')
    }
    onLoad()
    await restoration.load({ signal, replace: true })
    run.log(`edition ${edition} is restored`)
    run.count('restores that succeed')
    bank.possible = [edition]
  } catch (error) {
    run.log(`the restore of edition ${edition} fails: ${(error as Error).message}`)
    if (plan.fault === undefined) run.violate('service-returns', `a restore without a fault has failed: ${(error as Error).message}`)
    if (MosaikError.is(error, 'ERR_UNKNOWN')) return
    run.count('restores that change nothing')
    bank.possible = bank.possible.filter((each) => each !== edition)
    if (bank.possible.length === 0) run.violate('restores-tell-the-truth', `edition ${edition} was read, but its restore has failed`)
  }
}

async function strikeReplicas(scene: Scene, { fault, outageMs }: RestorePlan): Promise<void> {
  const { run, service } = scene
  if (fault === 'killed command' || fault === 'stopped command') return
  const one = run.draw.pick([...SQL_REPLICAS, service.leader ?? 'a'])
  if (fault === 'partition') {
    run.log(`cut off ${one}`)
    const heal = run.world.partition((service.running.get(one) as SqlNode).network)
    return run.pass(outageMs).then(heal)
  }
  const victims = fault === 'power cut of all' ? SQL_REPLICAS : [one]
  for (const name of victims) {
    if (fault === 'absent member') await service.close(name)
    else service.cutPower(name)
  }
  if (fault === 'empty disk') service.emptyDisk(one)
  await run.pass(fault === 'absent member' ? 10_000 + outageMs : outageMs)
  for (const name of victims) {
    await service.start(name)
    work(scene, name)
  }
}
