import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import { RARE_COLLECTIONS, recycledForks } from './tools/test/pool.ts'
import { SlowestFirst } from './tools/test/sequencer.ts'
import { slowestFiles } from './tools/test/slowest-files.ts'
import { slowestUntagged } from './tools/test/slowest-untagged.ts'
import { filesInForm, filesWithLatencyBounds, PROJECTS, sizedFiles, withSlowTests } from './tools/test/tiers.ts'
import { sized, TIME_FACTOR } from './tools/test/time.ts'

// Node loads the tests and the sources itself, as it does for programs. That is faster than Vite's module runner.
const shared = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: ['--conditions=@mosaik/source'],
  setupFiles: ['tools/test/setup.ts'],
  testTimeout: 30_000 * TIME_FACTOR,
  hookTimeout: 30_000 * TIME_FACTOR,
  expect: { poll: { timeout: 10_000 * TIME_FACTOR } },
  tags: [
    { name: 'slow', description: 'Runs in `pnpm test:slow` instead of `pnpm test`.' },
    {
      name: 'campaign',
      description: 'Runs only at full size, because CI has another test for its kind of fault.',
      skip: sized(true, false),
    },
  ],
}

const env = {
  // Tests start hundreds of processes, and compiling the same modules is half of the cost of each start.
  NODE_COMPILE_CACHE: fileURLToPath(new URL('node_modules/.cache/compiled', import.meta.url)),
  NODE_OPTIONS: '--conditions=@mosaik/bundled',
  // No test or program looks for peers beyond this machine, whatever its options say.
  MOSAIK_ZERO_CONFIG: 'machine',
}

/** Returns a project that runs `maxWorkers` files at a time, after the projects with a lower `groupOrder`. */
function project(name: string, include: string[], groupOrder: number, maxWorkers: number, variables: Record<string, string> = {}) {
  return { test: { ...shared, name, include, env: { ...env, ...variables }, maxWorkers, sequence: { groupOrder } } }
}

function simulated(name: string, include: string[], variables: Record<string, string> = {}) {
  const setupFiles = [...shared.setupFiles, 'tools/test/setup-shared.ts']
  const workers = { execArgv: [...shared.execArgv, ...RARE_COLLECTIONS], isolate: false, pool: recycledForks, maxWorkers: '100%' }
  return { test: { ...shared, ...workers, name, include, env: { ...env, ...variables }, setupFiles } }
}

const isAskedFor = (name: string): boolean => process.argv.some((word) => word === name || word === `--project=${name}`)

/** `pnpm test:slow` does not load the files that have no test for it. */
const selected = (paths: string[]): string[] => (process.argv.includes('--tags-filter=slow') ? withSlowTests(paths) : paths)

export default defineConfig({
  test: {
    globalSetup: ['tools/test/bundle.ts'],
    sequence: { sequencer: SlowestFirst },
    teardownTimeout: 10_000 * TIME_FACTOR,
    ...(process.env['CI'] ? { reporters: ['default', slowestFiles, slowestUntagged] } : {}),
    projects: [
      simulated('deterministic', selected(PROJECTS.deterministic)),
      simulated('long', PROJECTS.long),
      // These files need fresh modules. Only Vite's module runner can replace a module and load its importers again.
      {
        ssr: { resolve: { conditions: ['@mosaik/source'] } },
        test: { ...shared, name: 'isolated', include: selected(PROJECTS.isolated), experimental: {}, maxWorkers: '100%' },
      },
      // Tests on real sockets spend much of their time waiting. Too many at a time could starve their heartbeats.
      project('smoke', selected(PROJECTS.smoke), 1, 2),
      project('demo', PROJECTS.demo, 1, 2),
      project('system', PROJECTS.system, 2, 3, {
        NODE_OPTIONS: `${env.NODE_OPTIONS} --import=${new URL('tools/dist/hook.js', import.meta.url).href}`,
      }),
      project('campaign', PROJECTS.campaign, 3, 1),
      // These projects repeat files of the others, so they exist only when they are asked for.
      ...['database', 'client'].flatMap((form) =>
        process.argv.join(' ').match(`--project[ =]${form}`) ? [simulated(form, filesInForm(form), { FORM: form })] : [],
      ),
      ...(isAskedFor('full-size') ? [project('full-size', sizedFiles(), 4, 1, { FULL_SIZE: '1' })] : []),
      ...(isAskedFor('latency') ? [project('latency', filesWithLatencyBounds(), 5, 1, { FULL_SIZE: '1', LATENCY_BOUNDS: '1' })] : []),
    ],
  },
})
