import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'

// Used with `--config`: one run over every package, from its sources.
const conditions = ['@mosaik/source']
/** Labs of NATs, and installs: a dozen processes at once. */
const LAST = ['packages/*/test/*.nat.test.ts', 'tools/test/install.process.test.ts']
/** Limits of real time are for a file alone on an idle machine; here three share its cores, with all the processes that they start. */
const factor = Number(process.env['TIME_FACTOR'] ?? 2)

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions } },
  test: {
    globalSetup: ['tools/test/bundle.ts'],
    projects: [
      {
        extends: true,
        test: {
          name: 'tests',
          include: ['packages/*/test/**/*.test.ts', 'apps/*/test/**/*.test.ts', 'examples/*.test.ts', 'tools/test/*.test.ts'],
          exclude: [...LAST, '**/node_modules/**'],
        },
      },
      // They come last, two files at a time, since they and others measure time.
      { extends: true, test: { name: 'last', include: LAST, sequence: { groupOrder: 1 }, maxWorkers: 2 } },
    ],
    env: {
      TIME_FACTOR: String(factor),
      // Tests start hundreds of processes, and half of what a start costs is the compiling of the same modules.
      NODE_COMPILE_CACHE: fileURLToPath(new URL('node_modules/.cache/compiled', import.meta.url)),
      NODE_OPTIONS: '--conditions=@mosaik/bundled',
      // Whatever a test or a program asks for: nothing is looked for beyond this machine.
      MOSAIK_ZERO_CONFIG: 'machine',
    },
    setupFiles: ['tools/test/setup.ts'],
    testTimeout: 20_000 * factor,
    hookTimeout: 20_000 * factor,
    // Tests of processes and connections mostly wait, so a few files side by side keep even two cores busy.
    maxWorkers: 3,
    retry: 0,
    passWithNoTests: false,
  },
})
