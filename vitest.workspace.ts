import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import { SlowestFirst } from './tools/test/sequencer.ts'
import { filesWithLatencyBounds, PROJECTS } from './tools/test/tiers.ts'
import { TIME_FACTOR } from './tools/test/time.ts'

// Node loads the tests and the sources itself, as it does for programs. That is faster than Vite's module runner.
const shared = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: ['--conditions=@mosaik/source'],
  setupFiles: ['tools/test/setup.ts'],
  testTimeout: 30_000 * TIME_FACTOR,
  hookTimeout: 30_000 * TIME_FACTOR,
  expect: { poll: { timeout: 10_000 * TIME_FACTOR } },
}

const env = {
  // Tests start hundreds of processes, and compiling the same modules is half of the cost of each start.
  NODE_COMPILE_CACHE: fileURLToPath(new URL('node_modules/.cache/compiled', import.meta.url)),
  NODE_OPTIONS: '--conditions=@mosaik/bundled',
  // No test or program looks for peers beyond this machine, whatever its options say.
  MOSAIK_ZERO_CONFIG: 'machine',
}

/** Returns a project that runs one file at a time, after the projects with a lower `groupOrder`. */
function serial(name: string, include: string[], groupOrder: number, variables: Record<string, string> = {}) {
  return { test: { ...shared, name, include, env: { ...env, ...variables }, maxWorkers: 1, sequence: { groupOrder } } }
}

export default defineConfig({
  test: {
    globalSetup: ['tools/test/bundle.ts'],
    sequence: { sequencer: SlowestFirst },
    projects: [
      {
        test: {
          ...shared,
          name: 'deterministic',
          include: PROJECTS.deterministic,
          env,
          setupFiles: [...shared.setupFiles, 'tools/test/setup-shared.ts'],
          isolate: false,
          maxWorkers: '100%',
        },
      },
      // These files need fresh modules. Only Vite's module runner can replace a module and load its importers again.
      {
        ssr: { resolve: { conditions: ['@mosaik/source'] } },
        test: { ...shared, name: 'isolated', include: PROJECTS.isolated, experimental: {}, maxWorkers: '100%' },
      },
      serial('smoke', PROJECTS.smoke, 1),
      serial('demo', PROJECTS.demo, 2),
      serial('system', PROJECTS.system, 3),
      serial('campaign', PROJECTS.campaign, 4),
      // This project repeats files of the others, so it exists only when it is asked for.
      ...(process.argv.some((word) => /^(?:--project=)?latency$/.test(word))
        ? [serial('latency', filesWithLatencyBounds(), 5, { LATENCY_BOUNDS: '1' })]
        : []),
    ],
  },
})
