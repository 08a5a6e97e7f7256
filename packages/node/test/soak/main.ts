/**
 * Checks that memory is level under churn: `node --conditions=@mosaik/source packages/node/test/soak/main.ts --minutes 20`.
 * README.md describes the load and the verdict.
 */
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { MemberArguments, Report, Request, Sample, Work } from './messages.ts'

const RESTART_MS = 8_000
const SAMPLES = 60
const MIN_SAMPLE_MS = 2_000
/** A process that has not answered within this time hangs. */
const HANG_MS = 60_000

const MIB = 2 ** 20

/** Growth that still counts as level: compiled code and bounded caches keep filling for some minutes. */
const TOLERANCE = { heapUsed: 4 * MIB, heapData: 1.5 * MIB, external: 1 * MIB, arrayBuffers: 1 * MIB } as const
/** A run has this many parts of equal length. */
const PARTS = 5
/** Number of parts at the start that are not checked. */
const WARM_UP_PARTS = 2

/** The median of each part of a series. One sample may include whatever is in flight; a median does not. */
function mediansOf(series: readonly number[]): number[] {
  return Array.from({ length: PARTS }, (_, i) => {
    const part = series.slice(Math.floor((i * series.length) / PARTS), Math.floor(((i + 1) * series.length) / PARTS))
    return part.toSorted((a, b) => a - b)[Math.floor(part.length / 2)] ?? Number.NaN
  })
}

/** Growth from the first part after the warm-up to the last part. NaN when there are too few samples. */
function growthOf(series: readonly number[]): number {
  const medians = mediansOf(series)
  return (medians.at(-1) as number) - (medians[WARM_UP_PARTS] as number)
}

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '20' } } })
const minutes = Number(values.minutes)
if (!(minutes >= 0.5 && Number.isFinite(minutes))) {
  console.error(`--minutes is ${JSON.stringify(values.minutes)}; it must be a number of at least 0.5`)
  process.exit(2)
}

const root = mkdtempSync(join(tmpdir(), 'mosaik-soak-'))
const members: Member[] = []
process.on('exit', () => {
  for (const { child } of members) child.kill('SIGKILL')
  rmSync(root, { recursive: true, force: true, maxRetries: 5 })
})
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

function fail(message: string): never {
  console.error(`soak failed: ${message}`)
  process.exit(1)
}

class Member {
  readonly role: MemberArguments['role']
  readonly child: ChildProcess
  readonly samples: Sample[] = []
  work: Work = { writes: 0, items: 0, collections: 0, clients: 0, rejected: 0 }
  addresses: readonly string[] = []
  #isStopping = false

  constructor(role: MemberArguments['role'], bootstrap: readonly string[], isDurable: boolean) {
    const given: MemberArguments = { network: `soak-${process.pid}`, role, bootstrap, ...(isDurable && { directory: join(root, role) }) }
    const execArgv = ['--conditions=@mosaik/source', '--expose-gc']
    this.role = role
    this.child = fork(join(import.meta.dirname, 'member.ts'), [JSON.stringify(given)], { execArgv })
    this.child.on('exit', (code, signal) => this.#isStopping || fail(`the ${role} ended by itself with ${signal ?? code}`))
    this.child.on('message', (report: Report) => {
      if ('work' in report) this.work = report.work
      else if ('sample' in report) this.samples.push(report.sample)
      else this.addresses = report.addresses
    })
    members.push(this)
  }

  started(): Promise<void> {
    return this.#until('start', () => this.addresses.length > 0)
  }

  sample(): Promise<void> {
    const before = this.samples.length
    this.child.send('sample' satisfies Request)
    return this.#until('measure its memory', () => this.samples.length > before)
  }

  async stop(how: 'close' | 'kill'): Promise<void> {
    this.#isStopping = true
    const exited = once(this.child, 'exit', { signal: AbortSignal.timeout(HANG_MS) })
    if (how === 'kill') this.child.kill('SIGKILL')
    else this.child.send('stop' satisfies Request)
    await exited.catch(() => fail(`the ${this.role} did not stop within ${HANG_MS} ms`))
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    const signal = AbortSignal.timeout(HANG_MS)
    while (!holds()) await once(this.child, 'message', { signal }).catch(() => fail(`the ${this.role} did not ${what} in ${HANG_MS} ms`))
  }
}

const producer = new Member('producer', [], true)
await producer.started()
const consumer = new Member('consumer', producer.addresses, false)
await consumer.started()
const measured = [producer, consumer]
const endsAt = performance.now() + minutes * 60_000
let restarts = 0

async function restartVisitors(): Promise<void> {
  while (performance.now() < endsAt) {
    const visitor = new Member('visitor', [...producer.addresses, ...consumer.addresses], true)
    await visitor.started()
    await delay(RESTART_MS)
    await visitor.stop(restarts++ % 2 === 0 ? 'kill' : 'close')
  }
}

/** Returns the work that was done before the last part of the run. */
async function takeSamples(): Promise<Work> {
  let beforeLastPart = totalWork()
  while (performance.now() < endsAt) {
    if (performance.now() < endsAt - (minutes * 60_000) / PARTS) beforeLastPart = totalWork()
    await delay(Math.max(MIN_SAMPLE_MS, (minutes * 60_000) / SAMPLES))
    await Promise.all(measured.map((member) => member.sample()))
  }
  return beforeLastPart
}

function totalWork(): Work {
  const sum = (kind: keyof Work): number => members.reduce((total, { work }) => total + work[kind], 0)
  return { writes: sum('writes'), items: sum('items'), collections: sum('collections'), clients: sum('clients'), rejected: sum('rejected') }
}

const [beforeLastPart] = await Promise.all([takeSamples(), restartVisitors()])
await Promise.all(measured.map((member) => member.stop('close')))

const mib = (bytes: number): string => (bytes / 2 ** 20).toFixed(2)
const row = (name: string, cells: readonly string[]): void => console.log(name.padEnd(22) + cells.map((cell) => cell.padStart(9)).join(''))
const faults: string[] = []
row('MiB, median', [...Array.from({ length: PARTS }, (_, i) => (i < WARM_UP_PARTS ? 'warm-up' : `part ${i + 1}`)), 'growth', 'allowed'])
for (const { role, samples } of measured) {
  for (const [kind, allowed] of Object.entries(TOLERANCE)) {
    const series = samples.map((sample) => sample[kind as keyof Sample])
    const growth = growthOf(series)
    row(`${role} ${kind}`, [...mediansOf(series), growth, allowed].map(mib))
    if (!(growth <= allowed)) faults.push(`${kind} of the ${role} grew by ${mib(growth)} MiB`)
  }
}
const work = totalWork()
console.log(
  `${minutes} minutes: ${restarts} restarts, ${work.clients} short-lived clients, ${work.collections} short-lived collections, ` +
    `${work.writes} writes, ${work.items} stream items, ${work.rejected} calls rejected`,
)
// Memory is also level when nothing happens.
for (const kind of ['writes', 'items', 'collections', 'clients'] as const) {
  if (work[kind] === beforeLastPart[kind]) faults.push(`no ${kind} were completed in the last part`)
}
if (faults.length > 0) fail(faults.join('; '))
console.log('memory is level')
