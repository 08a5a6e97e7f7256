/**
 * `pnpm bench [--quick] [--only text] [--rows text] [--write] [--runs n] [--seconds n] [--json file]`
 * compares Mosaik with other systems. bench/README.md describes the flags.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { cpus, loadavg, totalmem } from 'node:os'
import { parseArgs } from 'node:util'
import manifest from '../../package.json' with { type: 'json' }
import { startNats, type NatsServer } from './nats-server.ts'
import { versionsOf } from './peers/server.ts'
import { quick } from './quick/quick.ts'
import { adapters } from './rows/adapters.ts'
import { bullmqBench } from './rows/bullmq.ts'
import { clients } from './rows/clients.ts'
import { continuousBackup, recovery } from './rows/continuous-backup.ts'
import { coordination } from './rows/coordination.ts'
import { drizzle } from './rows/drizzle.ts'
import { functions } from './rows/functions.ts'
import { largeState } from './rows/large-state.ts'
import { networkSize } from './rows/network-size.ts'
import { original } from './rows/original.ts'
import { outbox } from './rows/outbox.ts'
import { asDeployed } from './rows/service.ts'
import { simulatedClients } from './rows/simulated-clients.ts'
import { sqlHttp } from './rows/sql-http.ts'
import { sqlite } from './rows/sqlite.ts'
import { failed, markdown, progress, type Bench, type Settings, type Table, grid } from './table.ts'

const END = '<!-- end -->'
/** The first column that the README omits. The page shows measurements, and not goals. */
const FIRST_OMITTED = 'goal'

/** Returns the page `text` with `table` between the marker `<!-- place -->` and the next end marker. */
function withResults(text: string, place: string, { head, rows }: Table, conditions: string): string {
  const shown = (cells: readonly string[]): readonly string[] =>
    head.includes(FIRST_OMITTED) ? cells.slice(0, head.indexOf(FIRST_OMITTED)) : cells
  const begin = `<!-- ${place} -->`
  const at = text.indexOf(begin)
  const [before, after] = [text.slice(0, at), text.slice(text.indexOf(END, at))]
  return `${before}${begin}\n\n${grid(shown(head), rows.map(shown))}\n${conditions}\n\n${after}`
}

const { values } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    runs: { type: 'string' },
    seconds: { type: 'string' },
    only: { type: 'string', default: '' },
    rows: { type: 'string', default: '' },
    write: { type: 'boolean', default: false },
    json: { type: 'string', default: '' },
  },
})
/** The values of `--only` whose tables have a place in the README. */
const TABLES = [
  'deployed',
  'adapters',
  'bullmq',
  'real clients',
  'large',
  'sqlite',
  'drizzle',
  'outbox',
  'http',
  'continuous',
  'recovery',
  'functions',
  'coordination',
  'network size',
]
const WRITTEN = values.quick ? [''] : TABLES
if (values.write && (values.rows !== '' || !WRITTEN.includes(values.only.toLowerCase())))
  throw new Error(`--write replaces a whole table: use it with --quick alone, or with --only and one of: ${TABLES.join(', ')}`)
const settings: Settings = {
  runs: positive('runs', values.runs ?? (values.quick ? '3' : '5')),
  ms: positive('seconds', values.seconds ?? (values.quick ? '0.8' : '3')) * 1_000,
  only: values.only.toLowerCase(),
  rows: values.rows.toLowerCase(),
}
const allBenches: readonly Bench[] = [
  asDeployed,
  adapters,
  bullmqBench,
  clients,
  simulatedClients,
  largeState,
  sqlite,
  drizzle,
  outbox,
  sqlHttp,
  continuousBackup,
  recovery,
  functions,
  coordination,
  networkSize,
  original,
]
const benches = allBenches.filter(({ title }) => title.toLowerCase().includes(settings.only))

const machine = `${cpus().length} × ${cpus()[0]?.model.trim() ?? 'CPU'}, ${Math.round(totalmem() / 2 ** 30)} GiB, Node ${process.version}`
const isBuilt = values.quick || benches.every((bench) => bench.isBuilt)
const isSource = !isBuilt && process.execArgv.some((argument) => argument.includes('@mosaik/source'))
const code = isSource ? 'from source' : 'as built'
const load = loadavg()[0] ?? NaN
const nats = await startNats()
if (nats === undefined) progress('nats-server is not installed: its columns stay empty')
const tables = await measured(nats).finally(() => nats?.stop())

const versions = versionsOf(values.quick ? [] : benches.flatMap(({ servers = [] }) => servers))
const conditions = `${[`Mosaik ${manifest.version}`, machine, ...versions, code].join(', ')}; \`--runs ${settings.runs} --seconds ${settings.ms / 1_000}\`; load average before the start: ${load.toFixed(2)}.`
process.stdout.write(`\n${tables.map(markdown).join('')}${conditions}\n`)
if (values.json !== '') await writeFile(values.json, `${JSON.stringify({ machine, code, settings, load, tables }, undefined, 2)}\n`)
if (values.write && process.exitCode === undefined) {
  const readme = new URL('../README.md', import.meta.url)
  const place = values.quick ? 'results' : settings.only
  await writeFile(readme, withResults(await readFile(readme, 'utf8'), place, tables[0] as Table, conditions))
} else if (values.write) progress('bench/README.md is unchanged, because a measurement failed')

async function measured(server: NatsServer | undefined): Promise<readonly Table[]> {
  if (values.quick) return [await quick(settings, server)]
  if (benches.length === 0) throw new Error(`--only is '${values.only}', which is not part of any table's title`)
  const done: Table[] = []
  for (const bench of benches) {
    progress(bench.title)
    try {
      done.push(await bench.run(settings, server))
    } catch (error) {
      failed(error)
    }
  }
  return done
}

function positive(name: string, value: string): number {
  const number = Number(value)
  if (number > 0 && number <= 1_000) return number
  throw new Error(`--${name} is '${value}'; it must be a number above 0 and at most 1000`)
}
