import { mkdtempDisposable, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { Build } from '../builds.ts'
import type { Child } from '../child.ts'
import { pause } from '../pause.ts'
import { dqliteRate, hasDqlite } from '../peers/dqlite.ts'
import { measureBuilt } from '../quick/quick.ts'
import { type Section, select } from '../quick/section.ts'
import type { Closed } from '../roles/load.ts'
import { now } from '../roles/role.ts'
import type { SqliteOptions } from '../roles/sqlite.ts'
import { type Bench, progress } from '../table.ts'
import { alternate } from './alternate.ts'
import { roomFor } from './groups/contenders.ts'

const WAIT_MS = 600_000
/** The table of `dqlite-benchmark`. */
const SCHEMA = 'CREATE TABLE model (key TEXT, value TEXT, UNIQUE (key))'
/** Entries in the log at the timed restarts, and enough further ones to fill the log's retention. */
const LOG = { short: 10_000, full: 70_000 }
/** Time within which a checkpoint covers all writes, ms. */
const CHECKPOINT_MS = 3_000

/** The processes of a replicated SQLite, in a directory of their own. */
class Members implements AsyncDisposable {
  readonly all: Child[] = []
  readonly #build: Build
  readonly #directory: string
  readonly #addresses: (readonly string[])[] = []

  constructor(build: Build, directory: string) {
    this.#build = build
    this.#directory = directory
  }

  /** Starts three members. With `bytes`, they start from a backup of that size. */
  async found(bytes?: number): Promise<void> {
    const restore = bytes === undefined ? undefined : writeDatabase(`${this.#directory}.db`, bytes)
    for (const number of [0, 1, 2]) await this.#launch(number, restore)
    await Promise.all(this.all.map((child) => child.next('ready', WAIT_MS)))
    if (restore !== undefined) await rm(restore)
  }

  /** Starts a member, after killing its earlier process. Returns the seconds from the start until its first strong read. */
  async start(number: number): Promise<number> {
    this.all[number]?.kill()
    await this.all[number]?.stop()
    const begun = now()
    const child = await this.#launch(number)
    return ((await child.next<{ at: number }>('ready', WAIT_MS)).at - begun) / 1_000
  }

  async measure(number: number, figure: string, argument?: unknown): Promise<number> {
    const child = this.all[number] as Child
    child.tell({ type: 'measure', figure, argument })
    return (await child.next<{ value: number }>('measured', WAIT_MS)).value
  }

  async highest(figure: string): Promise<number> {
    return Math.max(...(await Promise.all(this.all.map((_, number) => this.measure(number, figure)))))
  }

  /** Returns the calls per second while each member has its share of calls in flight. */
  async rate(shares: readonly number[], ms: number, what: 'write' | 'read' = 'write'): Promise<number> {
    for (const [number, child] of this.all.entries()) child.tell({ type: 'load', what, concurrency: shares[number], ms })
    return (await Promise.all(this.all.map((child) => child.next<Closed>('loaded')))).reduce((sum, { rate }) => sum + rate, 0)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.all.map((child) => child.stop()))
  }

  async #launch(number: number, restore?: string): Promise<Child> {
    const bootstrap = this.#addresses.toSpliced(number, 1).flat()
    const options: SqliteOptions = { dataDir: join(this.#directory, `${number}`), bootstrap, schema: SCHEMA, restore }
    const child = (this.all[number] = this.#build.launch('SQLite', 'sqlite', { ...options }))
    this.#addresses[number] = (await child.next<{ addresses: readonly string[] }>('listening')).addresses
    return child
  }
}

/** Writes a database of at least `bytes`. Its keys are spread evenly, so that later random keys touch all of its index. */
function writeDatabase(path: string, bytes: number): string {
  const rows = Math.ceil((3 * bytes) / 4_096) // three rows fit into a page
  using db = new DatabaseSync(path)
  db.exec(`PRAGMA journal_mode = OFF; ${SCHEMA};
    WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${rows})
    INSERT INTO model SELECT printf('%08x%024x', n * ${Math.floor(2 ** 32 / (rows + 1))}, n), hex(randomblob(512)) FROM numbers`)
  return path
}

const inserts: Section = {
  title: 'inserts',
  rows: [
    { name: "inserts of 1 kB, 64 in flight ÷ dqlite's best", ours: 'many', peer: 'dqlite', unit: '/s', goal: 20 },
    { name: 'the same with one in flight', ours: 'one', peer: 'dqlite', unit: '/s' },
    { name: 'strong point reads, 64 in flight', ours: 'reads', unit: '/s' },
  ],
  async run(context) {
    const { current, runs, ms } = context
    await using room = await mkdtempDisposable(join(roomFor('disk'), 'bench-sqlite-'))
    await using members = new Members(current, room.path)
    await members.found()
    const many = (): Promise<number> => members.rate([22, 21, 21], ms)
    const reads = (): Promise<number> => members.rate([22, 21, 21], ms, 'read')
    const one = async (): Promise<number> => {
      let sum = 0
      for (const number of [0, 1, 2]) sum += await members.rate([0, 0, 0].with(number, 1), ms / 3)
      return sum / 3
    }
    const dqlite = (): Promise<number> => pause(CHECKPOINT_MS).then(() => dqliteRate(room.path, Math.ceil(ms / 1_000)))
    if (!hasDqlite) progress('dqlite is not installed (Debian: go-dqlite): its column stays empty')
    for (const warm of [many, many, one, reads]) await warm()
    return await alternate('SQLite', runs, select(context, { many, one, reads, dqlite: hasDqlite && dqlite }))
  },
}

const costs: Section = {
  title: 'CPU time',
  rows: [
    { name: '200 migrations, CPU time ÷ plain `node:sqlite`', ours: 'migrations', peer: 'plain migrations', unit: 'ms', goal: 8 },
    {
      name: 'the same for two reports with `date()`, in a schema with default times',
      ours: 'report',
      peer: 'plain report',
      unit: 'ms',
      goal: 5,
    },
    { name: 'the same for 2 048 updates of one of 42 columns', ours: 'column', peer: 'plain column', unit: 'ms', goal: 9 },
    { name: 'the same for an update of 100 000 rows', ours: 'rows', peer: 'plain rows', unit: 'ms' },
  ],
  async run({ current, runs, wanted }) {
    const figures = new Map<string, number[]>()
    for (const workload of wanted.filter((name) => !name.startsWith('plain'))) {
      const child = current.launch('SQLite', 'sqlite-cost', { directory: roomFor('disk'), workload, runs })
      const { ours, plain } = await child.next<{ ours: number[]; plain: number[] }>('measured', WAIT_MS).finally(() => child.stop())
      figures.set(workload, ours).set(`plain ${workload}`, plain)
    }
    return figures
  },
}

const size: Section = {
  title: '3 GB',
  rows: [
    { name: 'a restart after a kill with 3 GB ÷ with 30 MB', ours: 'large', peer: 'small', unit: 's', goal: 2 },
    { name: 'the same restart with a full log', ours: 'full', unit: 's' },
    { name: 'a new member gets 3 GB under 500 writes a second', ours: 'transfer', unit: 's' },
    { name: 'writes applied meanwhile', ours: 'writes', unit: '/s' },
    { name: 'elections meanwhile', ours: 'elections', unit: '', goal: 0 },
    { name: 'a backup of 3 GB under the same writes', ours: 'backup', unit: 's' },
    { name: "any member's peak memory through all of that", ours: 'peak', unit: 'MiB', goal: 400 },
  ],
  async run({ current, runs }) {
    await using room = await mkdtempDisposable(join(roomFor('disk'), 'bench-sqlite-'))
    await using large = new Members(current, join(room.path, 'large'))
    await using small = new Members(current, join(room.path, 'small'))
    await large.found(3e9)
    await small.found(30e6)
    for (const members of [large, small]) await members.measure(0, 'overwrite', LOG.short)
    let peak = 0
    const restart = async (members: Members): Promise<number> => {
      await pause(CHECKPOINT_MS)
      peak = Math.max(peak, await large.highest('peak'))
      return await members.start(2)
    }
    const restarts = await alternate('SQLite', runs, { large: () => restart(large), small: () => restart(small) })
    await small[Symbol.asyncDispose]()
    await large.measure(0, 'overwrite', LOG.full)
    const full = await restart(large)
    const [term, rows] = [await large.highest('term'), await large.measure(0, 'rows')]
    large.all[0]?.tell({ type: 'pace', perSecond: 500 })
    const transfer = await large.start(3)
    const writes = ((await large.measure(3, 'rows')) - rows) / transfer
    const elections = (await large.highest('term')) - term
    const begun = now()
    if ((await large.measure(2, 'backup', join(room.path, 'backup.db'))) < 3e9) throw new Error('the backup has less than 3 GB')
    const once = { full, transfer, writes, elections, backup: (now() - begun) / 1_000, peak: Math.max(peak, await large.highest('peak')) }
    return new Map([...restarts, ...Object.entries(once).map(([name, value]) => [name, [value]] as const)])
  },
}

export const sqlite: Bench = {
  title: 'SQLite',
  isBuilt: true,
  run(settings, nats) {
    return measureBuilt(this.title, [inserts, costs, size], { ...settings, only: settings.rows }, nats)
  },
}
