/**
 * `main.ts [--seconds 180] [--seed 1] [--only SCENARIO,…]` records histories of real processes under faults, and checks them with Porcupine.
 *
 * Exit codes: 0 every history is linearizable, and none is with weak reads; 1 otherwise, or a prerequisite is missing; 2 bad arguments.
 */
import { execFile, spawnSync } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs, promisify } from 'node:util'
import { seededPrng } from '@mosaik/core'
import { labMissing } from '../../../libp2p/test/nat/lab.ts'
import { Cluster } from './cluster.ts'
import { History, type Call } from './history.ts'
import { SUBJECTS } from './messages.ts'
import { SCENARIOS, type Round, type Scenario } from './scenarios.ts'

/** A scenario causes at least this many faults, however short `--seconds` is. */
const MIN_FAULTS = 4
const CALM_MS = 3_000
/** Time for members to become ready, or voters, after their processes have started. */
const FORM_MS = 60_000

const run = promisify(execFile)

interface Verdict {
  /** `Unknown`: the checker ran out of time. */
  readonly verdict: 'Ok' | 'Illegal' | 'Unknown'
  /** The first key that is not `Ok`. */
  readonly key: string
}

/** Writes the calls to `file`, and checks them. */
type Checker = (calls: readonly Call[], file: string) => Promise<Verdict>

const goMissing: string | undefined =
  spawnSync('go', ['version']).status === 0 ? undefined : 'needs Go 1.23 or later on the PATH, to build the Porcupine checker'

/** Compiles the checker into `directory`. The first time, Go downloads Porcupine. */
async function buildChecker(directory: string): Promise<Checker> {
  const program = join(directory, 'checker')
  await run('go', ['build', '-buildvcs=false', '-o', program, '.'], { cwd: join(import.meta.dirname, 'checker') })
  return async (calls, file) => {
    await writeFile(file, JSON.stringify(calls))
    return JSON.parse((await run(program, [file])).stdout) as Verdict
  }
}

interface Run {
  readonly seconds: number
  readonly seed: string
  readonly directory: string
  readonly check: Checker
  readonly interruption: AbortSignal
}

async function reach(goal: string, holds: () => boolean, signal: AbortSignal): Promise<void> {
  const deadline = performance.now() + FORM_MS
  while (!holds()) {
    if (performance.now() > deadline) throw new Error(`waited ${FORM_MS} ms in vain until ${goal}`)
    await sleep(100, undefined, { signal })
  }
}

/** Causes one fault after another, and waits for all members to resume after each. */
async function causeFaults({ name, fault }: Scenario, cluster: Cluster, history: History, run: Run, signal: AbortSignal): Promise<void> {
  const prng = seededPrng(`${run.seed} ${name} faults`)
  const startedAt = performance.now()
  const elapsed = (): number => (performance.now() - startedAt) / 1_000
  const hold: Round['hold'] = (what, least, most = least) => {
    const seconds = least + (most - least) * prng.float()
    console.log(`${name} at ${elapsed().toFixed(0)} s: ${what} for ${seconds.toFixed(0)} s`)
    return sleep(seconds * 1_000, undefined, { signal })
  }
  const ready: Round['ready'] = (member) => reach(`member ${member} is ready`, () => cluster.wasReady(member), signal)
  for (let number = 0; ; number++) {
    const undoneAt = elapsed()
    await history.resumed(signal)
    console.log(`${name}: all members write after ${(elapsed() - undoneAt).toFixed(1)} s`)
    await sleep(CALM_MS, undefined, { signal })
    if (number >= MIN_FAULTS && elapsed() >= run.seconds) return
    const leader = cluster.leaderOf(SUBJECTS[Math.floor(prng.float() * SUBJECTS.length)] ?? 'map')
    const ranks = cluster.members.map((member) => ({ member, rank: prng.float() - Number(member === leader) }))
    await fault({ cluster, number, hold, ready, order: ranks.sort((a, b) => a.rank - b.rank).map(({ member }) => member) })
  }
}

/** Returns the calls even if the scenario could not be completed, together with the reason. */
async function record(scenario: Scenario, run: Run, directory: string): Promise<{ calls: readonly Call[]; failures: string[] }> {
  const failed = new AbortController()
  const signal = AbortSignal.any([failed.signal, run.interruption])
  await using cluster = await Cluster.create(scenario, directory, (error) => failed.abort(error))
  await Promise.all([...cluster.members, ...cluster.clients].map((member) => cluster.start(member)))
  const history = new History(cluster, seededPrng(`${run.seed} ${scenario.name} clients`))
  try {
    await reach('all members vote', () => cluster.isFormed, signal)
    await causeFaults(scenario, cluster, history, run, signal)
    await history.drain()
  } catch (error) {
    failed.abort(error)
  }
  await Promise.all([history.stop(), ...cluster.hosts.map((member) => cluster.kill(member))])
  return { calls: history.calls, failures: signal.aborted ? [String(signal.reason)] : [] }
}

/** Returns the number of operations that were checked, and whether the scenario passed. */
async function play(scenario: Scenario, run: Run): Promise<{ operations: number; isPassed: boolean }> {
  const directory = join(run.directory, scenario.name)
  await mkdir(directory)
  const { calls, failures } = await record(scenario, run, directory)
  const strong = calls.filter(({ kind }) => kind !== 'weak-read')
  const weak = calls.filter(({ kind }) => kind !== 'read')
  const history = await run.check(strong, join(directory, 'history.json'))
  const control = await run.check(weak, join(directory, 'control.json'))
  if (history.verdict !== 'Ok') failures.push(`the verdict on ${history.key} is ${history.verdict}`)
  if (control.verdict !== 'Illegal') failures.push('the control with weak reads was not rejected')
  const reads = strong.filter(({ kind }) => kind === 'read').length
  const unknown = strong.filter(({ result }) => result === undefined).length
  const counts = `${strong.length} operations (${reads} strong reads, ${unknown} of unknown outcome)`
  console.log(`${scenario.name}: ${counts}: ${history.verdict}; with weak reads: ${control.verdict}`)
  for (const failure of failures) console.log(`${scenario.name} FAILED: ${failure}`)
  return { operations: strong.length, isPassed: failures.length === 0 }
}

function readArguments(): { seconds: number; seed: string; scenarios: readonly Scenario[] } {
  const names = SCENARIOS.map(({ name }) => name)
  const { seconds, seed, only } = parseArgs({
    options: {
      seconds: { type: 'string', default: '180' },
      seed: { type: 'string', default: '1' },
      only: { type: 'string', default: names.join() },
    },
  }).values
  if (!/^\d+$/.test(seconds)) throw new TypeError(`--seconds is ${seconds}; it must be a whole number`)
  const wanted = only.split(',')
  if (wanted.some((name) => !names.includes(name))) throw new TypeError(`--only is ${only}; the scenarios are ${names.join(', ')}`)
  return { seconds: Number(seconds), seed, scenarios: SCENARIOS.filter(({ name }) => wanted.includes(name)) }
}

async function main({ scenarios, ...options }: ReturnType<typeof readArguments>): Promise<number> {
  const missing = goMissing ?? labMissing
  if (missing !== undefined) {
    console.log(`checked nothing: ${missing}`)
    return 1
  }
  const interruption = new AbortController()
  for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => interruption.abort(`interrupted by ${name}`))
  const directory = await mkdtemp(join(tmpdir(), 'mosaik-linearizability-'))
  const run: Run = { ...options, directory, check: await buildChecker(directory), interruption: interruption.signal }
  const results = await Promise.all(scenarios.filter(({ isAlone }) => !isAlone).map((scenario) => play(scenario, run)))
  for (const scenario of scenarios) if (scenario.isAlone) results.push(await play(scenario, { ...run, seconds: 0 }))
  const operations = results.reduce((sum, result) => sum + result.operations, 0)
  const passed = results.filter(({ isPassed }) => isPassed).length
  console.log(`checked ${operations} operations with Porcupine; ${passed} of ${results.length} scenarios passed`)
  if (passed < results.length) {
    console.log(`histories, drawings, logs and stores are in ${directory}`)
    return 1
  }
  await rm(directory, { recursive: true })
  return 0
}

let wanted: ReturnType<typeof readArguments> | undefined
try {
  wanted = readArguments()
} catch (error) {
  console.error((error as Error).message)
}
process.exitCode = wanted === undefined ? 2 : await main(wanted)
