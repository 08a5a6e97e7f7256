/**
 * `pnpm sweep [--growing] [--list] [--json file] [filter]` times operations at a usual size and at ten times that.
 * bench/README.md describes the flags.
 */
import { writeFile } from 'node:fs/promises'
import { parseArgs } from 'node:util'
import { type Build, buildCurrent, DIST } from '../builds.ts'
import { hasRedis } from '../peers/redis.ts'
import { failed, markdown, progress } from '../table.ts'
import { isGrowing, MAX_GROWTH, type Row, rowsOf, tableOf } from './report.ts'
import type { Figure, Suite } from './sheet.ts'
import { SUITES } from './suites.ts'

const RUN_MS = 600_000

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    growing: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
    json: { type: 'string' },
  },
})
const filter = new RegExp(positionals.join('|'), 'i')
const suites = SUITES.filter(({ name }) => filter.test(name))
if (suites.length === 0) throw new Error(`the filter ${filter} matches no suite; --list prints their names`)

if (values.list) process.stdout.write(suites.map(({ name }) => `${name}\n`).join(''))
else await sweep(await buildCurrent())

async function sweep(build: Build): Promise<void> {
  process.env['MOSAIK_ZERO_CONFIG'] = 'machine' // the nodes announce themselves to no other machine
  if (!hasRedis) progress('redis-server is not installed: its baselines stay empty')
  const results: Record<string, readonly Row[]> = {}
  for (const suite of suites) {
    progress(suite.name)
    try {
      const rows = values.growing ? await growingRows(suite, build) : await measure(suite, build)
      results[suite.name] = rows
      if (rows.length > 0) process.stdout.write(markdown(tableOf(suite, rows)))
      if (rows.some(({ error }) => error !== undefined)) process.exitCode = 1
    } catch (error) {
      failed(error)
    }
  }
  if (values.growing) {
    const total = Object.values(results).flat().filter(isGrowing).length
    process.stdout.write(`Rows that grow more than ${MAX_GROWTH} times in two runs: ${total}\n`)
  }
  if (values.json !== undefined) await writeFile(values.json, `${JSON.stringify(results, undefined, 2)}\n`)
}

/** Returns the rows that have failed, or that grow in two runs. One collection of garbage can triple a short row in one run. */
async function growingRows(suite: Suite, build: Build): Promise<Row[]> {
  const first = await measure(suite, build)
  const suspects = new Set(first.filter(isGrowing).map(({ name }) => name))
  const second = suspects.size === 0 ? [] : await measure(suite, build)
  const failures = [...first, ...second].filter(({ error }) => error !== undefined)
  return [...failures, ...second.filter((row) => isGrowing(row) && suspects.has(row.name))]
}

/** Runs the suite in a process of its own. */
async function measure({ name, n, isCold = false }: Suite, { launch }: Build): Promise<Row[]> {
  const sizes = isCold ? [n, 10 * n] : [n, n, 10 * n]
  const child = launch(name, 'sweep', { name, sizes, dist: DIST })
  try {
    const runs: Figure[][] = []
    while (runs.length < sizes.length) runs.push((await child.next<{ figures: Figure[] }>('figures', RUN_MS)).figures)
    return rowsOf(runs.at(-2) ?? [], runs.at(-1) ?? [])
  } finally {
    await child.stop()
  }
}
