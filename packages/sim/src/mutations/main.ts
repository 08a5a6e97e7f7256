import { parseArgs } from 'node:util'
import { Worker } from 'node:worker_threads'
import { playOnWorker } from '../campaign.ts'
import { integerFlag } from '../integer-flag.ts'
import type { Violation, WorldName } from '../outcome.ts'
import { MUTATIONS } from './list.ts'
import type { Mutation } from './mutation.ts'
import { checkMutation, type Verdict } from './verdict.ts'

/**
 * `pnpm sim:mutations [--only NAME|WORLD]… [--search N] [--verbose]` checks that the simulator catches each listed
 * mutation (a deliberate bug).
 *
 * Exit codes: 0 if all were caught; 1 if a mutation survived or is invalid; 2 for bad arguments.
 */

const HELP = 'pnpm sim:mutations [--only NAME|WORLD]… [--search N] [--verbose]'
/** Default number of seeds to try for each kind of simulation. */
const SEARCH: Readonly<Record<WorldName, number>> = {
  groups: 130,
  collections: 130,
  network: 30,
  operations: 53,
  pressure: 100,
  releases: 100,
  sql: 40,
  history: 20,
  functions: 20,
  database: 60,
  bullmq: 60,
  map: 40,
  locks: 40,
  jobs: 40,
  topic: 40,
}
/** Wall-clock time after which a simulation is considered to be in an endless loop, in ms. */
const HANG_MS = 300_000

interface CliOptions {
  readonly mutations: readonly Mutation[]
  readonly search: number | undefined
  readonly verbose: boolean
}

function readArguments(): CliOptions {
  const { values } = parseArgs({
    options: { only: { type: 'string', multiple: true }, search: { type: 'string' }, verbose: { type: 'boolean', default: false } },
  })
  const named = values.only?.flatMap((only) => {
    const found = MUTATIONS.filter(({ name, world }) => name === only || world === only)
    if (found.length === 0) throw new TypeError(`--only is ${only}; it must be a world or a name from packages/sim/src/mutations`)
    return found
  })
  const search = values.search === undefined ? undefined : integerFlag('search', values.search, 0)
  return { mutations: [...new Set(named ?? MUTATIONS)], search, verbose: values.verbose }
}

/** Runs simulations on a worker thread, with the mutation applied if one is given. */
class Player {
  readonly #mutation: Mutation | undefined
  #worker: Worker | undefined

  constructor(mutation?: Mutation) {
    this.#mutation = mutation
  }

  async play(world: WorldName, seed: number): Promise<Violation | undefined> {
    this.#worker ??= new Worker(new URL('./worker.ts', import.meta.url), { workerData: this.#mutation })
    const hang = Promise.withResolvers<never>()
    const timer = setTimeout(() => hang.reject(new Error(`seed ${seed} did not end within ${HANG_MS} ms`)), HANG_MS)
    try {
      return (await Promise.race([playOnWorker(this.#worker, { world, seed: String(seed), nodes: undefined }), hang.promise])).violation
    } catch (error) {
      await this.close()
      throw error
    } finally {
      clearTimeout(timer)
    }
  }

  async close(): Promise<void> {
    await this.#worker?.terminate()
    this.#worker = undefined
  }
}

function lineOf({ world, name, seed, from = 1, invariant }: Mutation, verdict: Verdict, search: number): string {
  if (verdict.type === 'invalid') return `INVALID  ${world} ${name}: ${verdict.reason}`
  if (verdict.type === 'survived')
    return `SURVIVED ${world} ${name}: seed ${seed}${search > 0 ? ` and seeds ${from} to ${from + search - 1}` : ''}`
  const isRecorded = verdict.seed === seed && verdict.violation.invariant === invariant
  const hint = isRecorded ? '' : ` (recorded: ${invariant}, seed ${seed})`
  return `caught   ${world} ${name}: ${verdict.violation.invariant}, seed ${verdict.seed}${hint}`
}

async function run({ mutations, search, verbose }: CliOptions): Promise<number> {
  const original = new Player()
  const known = new Map<string, Violation | undefined>()
  let caught = 0
  for (const mutation of mutations) {
    const { world, name } = mutation
    const mutated = new Player(mutation)
    const limit = search ?? SEARCH[world]
    const playOriginal = async (seed: number): Promise<Violation | undefined> => {
      const key = `${world} ${seed}`
      if (!known.has(key)) known.set(key, await original.play(world, seed))
      if (known.get(key) !== undefined) console.error(`seed ${seed} of ${world} fails without any mutation, so it does not count`)
      return known.get(key)
    }
    const verdict = await checkMutation(mutation, limit, (seed) => mutated.play(world, seed), playOriginal)
    await mutated.close()
    console.log(lineOf(mutation, verdict, limit))
    if (verdict.type !== 'caught') console.log(`  replay: pnpm sim:mutations --only ${name}`)
    else {
      caught++
      if (verbose) console.log(`  ${verdict.violation.what}`)
    }
  }
  await original.close()
  console.log(`${caught} of ${mutations.length} mutations caught`)
  return caught === mutations.length ? 0 : 1
}

async function main(): Promise<number> {
  let wanted: CliOptions
  try {
    wanted = readArguments()
  } catch (error) {
    console.error(`${(error as Error).message}\n${HELP}`)
    return 2
  }
  return run(wanted)
}

process.exitCode = await main()
