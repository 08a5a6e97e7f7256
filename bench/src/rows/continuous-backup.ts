import { rmSync, statSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { filesIn, history, startArchiver } from '../archiver.ts'
import { type Build, buildCurrent } from '../builds.ts'
import type { Child } from '../child.ts'
import { freePorts } from '../ports.ts'
import { watchCpu } from '../processes.ts'
import type { Served, ServiceLoad } from '../roles/service.ts'
import { figure } from '../stats.ts'
import { type Bench, failed, progress } from '../table.ts'
import { roomFor } from './groups/contenders.ts'

const MIB = 2 ** 20
/** Four rows of 1 000 bytes fill a page of SQLite. */
const ROWS_PER_MIB = 1_024
const SMALL_MIB = 16
const SECONDS_PER_DAY = 86_400

type Kind = 'memory' | 'disk' | 'sql'

interface Service {
  readonly replicas: readonly Child[]
  readonly port: number
  readonly directory: string
  /** The time from spawning the replicas until they are ready. */
  readonly startSeconds: number
}

/** The loads of each of three replicas. */
const LOADS: readonly { readonly name: string; readonly kind: Kind; readonly load: ServiceLoad }[] = [
  { name: '`set` in memory, 1023 in flight', kind: 'memory', load: { inFlight: 341 } },
  { name: '`set` on disk, 63 in flight', kind: 'disk', load: { inFlight: 21 } },
  { name: '600 calls of `set` a second on disk', kind: 'disk', load: { perSecond: 200 } },
  { name: 'SQL updates of 1 kB, 63 in flight', kind: 'sql', load: { inFlight: 21 } },
]

const RECOVERIES = [
  { name: '16 MiB', mib: SMALL_MIB, writes: 20_000 },
  { name: '2 GiB', mib: 2_048, writes: SECONDS_PER_DAY },
]

function writeDatabase(path: string, rows: number): void {
  using db = new DatabaseSync(path)
  db.exec(`PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF;
    CREATE TABLE documents (id INTEGER PRIMARY KEY, body TEXT);
    WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < ${rows})
    INSERT INTO documents SELECT id, hex(randomblob(500)) FROM ids`)
}

async function start(build: Build, stack: AsyncDisposableStack, kind: Kind, count: number, mib: number = SMALL_MIB): Promise<Service> {
  const { path: directory } = stack.use(await mkdtempDisposable(join(roomFor('disk'), 'bench-backup-')))
  const database = { file: join(directory, 'start.db'), rows: mib * ROWS_PER_MIB }
  if (kind === 'sql') writeDatabase(database.file, database.rows)
  const ports = await freePorts(count)
  const began = performance.now()
  const replicas = ports.map((_, n) => {
    const options = {
      system: kind === 'sql' ? 'openSql' : 'Mosaik',
      ports: [...ports.slice(n), ...ports.slice(0, n)],
      dataDir: kind !== 'memory' && join(directory, `${n}`),
      database,
    }
    return stack.adopt(build.launch('Continuous backup', 'service', options), (replica) => replica.stop())
  })
  for (const replica of replicas) await replica.next('ready', 600_000)
  const startSeconds = (performance.now() - began) / 1_000
  rmSync(database.file, { force: true })
  return { replicas, port: Number(ports[0]), directory, startSeconds }
}

/** Runs a load, and returns its writes, its duration, and the replicas' CPU time. */
async function write({ replicas }: Service, load: ServiceLoad, ms: number): Promise<{ writes: number; seconds: number; cpu: number }> {
  const used = watchCpu(replicas.map(({ pid }) => pid))
  for (const replica of replicas) replica.tell({ type: 'serve', operation: 'set', load, ms })
  const served = await Promise.all(replicas.map((replica) => replica.next<Served>('served', ms + 60_000)))
  return { writes: served.reduce((sum, { calls }) => sum + calls, 0), ...used() }
}

async function withAndWithout(build: Build, { name, kind, load }: (typeof LOADS)[number], ms: number): Promise<string[]> {
  await using stack = new AsyncDisposableStack()
  const service = await start(build, stack, kind, 3)
  const archive = join(service.directory, 'archive')
  await write(service, { inFlight: 21 }, ms / 3) // warms up
  const before = await write(service, load, ms / 3)

  await using following = new AsyncDisposableStack()
  const archiver = following.use(await startArchiver(archive, service.port, kind === 'sql'))
  await archiver.caughtUp()
  const archiverUsed = watchCpu([archiver.pid])
  const allUsed = watchCpu([archiver, ...service.replicas].map(({ pid }) => pid))
  const began = Date.now()
  const during = await write(service, load, ms)
  const ended = Date.now()
  const archiverCpu = archiverUsed().cpu
  progress(`  ${name}: other programs kept ${figure(allUsed().foreign)} cores busy`)
  await archiver.caughtUp()
  await following.disposeAsync()

  const after = await write(service, load, ms / 3)
  const lags = archiver.lags(began, ended)
  const spans = await history(archive)
  const writesWithout = before.writes + after.writes
  return [
    name,
    `${figure(writesWithout / (before.seconds + after.seconds))} → ${figure(during.writes / during.seconds)}`,
    `${figure((1e6 * (before.cpu + after.cpu)) / writesWithout)} → ${figure((1e6 * during.cpu) / during.writes)} µs`,
    `${figure((1e6 * archiverCpu) / during.writes)} µs`,
    figure(filesIn(archive, 'logs').bytes / during.writes),
    `${figure(lags.reduce((sum, lag) => sum + lag) / lags.length / 1_000)} s`,
    `${figure(Math.max(...lags) / 1_000)} s`,
    `${filesIn(archive, 'bases').count - 1}`,
    `${spans.length - 1}`,
  ]
}

async function secondsOf(task: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await task()
  return (performance.now() - began) / 1_000
}

async function recoveryOf(build: Build, { name, mib, writes: wanted }: (typeof RECOVERIES)[number]): Promise<string[]> {
  await using stack = new AsyncDisposableStack()
  const service = await start(build, stack, 'sql', 1, mib)
  progress(`  ${name}: the replica has started in ${figure(service.startSeconds)} s`)
  const archive = join(service.directory, 'archive')
  const began = performance.now()
  const archiver = stack.use(await startArchiver(archive, service.port, true))
  const baseSeconds = (performance.now() - began) / 1_000
  progress(`  ${name}: the base took ${figure(baseSeconds)} s`)
  let writes = 0
  while (writes < wanted) writes += (await write(service, { inFlight: 256 }, 250)).writes
  await archiver.caughtUp()
  await archiver[Symbol.asyncDispose]()
  await Promise.all(service.replicas.map((replica) => replica.stop()))
  rmSync(join(service.directory, '0'), { recursive: true })

  const out = join(service.directory, 'recovered.db')
  const seconds = await secondsOf(() => history(archive, '--at', 'latest', '--only', 'sql', '--out', out))
  const [bases, logs] = [filesIn(archive, 'bases'), filesIn(archive, 'logs')]
  if (bases.count !== 1) throw new Error(`${name}: the archiver has taken ${bases.count} bases, so the replay was not of all writes`)
  if (statSync(out).size < mib * MIB) throw new Error(`${name}: the recovered file has only ${statSync(out).size} bytes`)
  const sizes = [bases, logs].map(({ bytes }) => `${figure(bytes / MIB)} MiB`)
  return [name, figure(writes), ...sizes, ...[baseSeconds, seconds, service.startSeconds].map((each) => `${figure(each)} s`)]
}

/** Measures each case whose name contains `wanted`. */
async function rowsOf<Case extends { readonly name: string }>(
  cases: readonly Case[],
  wanted: string,
  measure: (build: Build, each: Case) => Promise<string[]>,
): Promise<string[][]> {
  const build = await buildCurrent()
  const rows: string[][] = []
  for (const each of cases.filter(({ name }) => name.toLowerCase().includes(wanted))) {
    try {
      const row = await measure(build, each)
      progress(`  ${row.join(' | ')}`)
      rows.push(row)
    } catch (error) {
      failed(error)
    }
  }
  return rows
}

export const continuousBackup: Bench = {
  title: 'Continuous backup',
  isBuilt: true,
  async run({ rows: wanted, runs, ms }) {
    const costs = ['writes a second', "replicas' CPU time per write", "archiver's CPU time per write", 'bytes per write']
    const head = ['load', ...costs, 'mean lag', 'longest lag', 'new bases', 'gaps']
    return { title: this.title, head, rows: await rowsOf(LOADS, wanted, (build, load) => withAndWithout(build, load, runs * ms)) }
  },
}

export const recovery: Bench = {
  title: 'Recovery',
  isBuilt: true,
  async run({ rows: wanted }) {
    const head = ['SQLite', 'writes since the base', 'base', 'logs', 'taking the base', '`mosaik history`', "a replica's start from a file"]
    return { title: this.title, head, rows: await rowsOf(RECOVERIES, wanted, recoveryOf) }
  },
}
