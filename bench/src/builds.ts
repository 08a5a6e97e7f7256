import { execFileSync } from 'node:child_process'
import { isAbsolute, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'rolldown'
import { launcher, SOURCE_ROLES } from './child.ts'
import type { Launcher } from './child.ts'
import { progress } from './table.ts'

const ROOT = join(import.meta.dirname, '../..')
const OUTPUT = join(ROOT, 'bench/dist')
/** The directory of the built package. */
export const DIST: string = join(ROOT, 'dist')

/**
 * The roles, bundled as plain JavaScript against a built package `mosaik`. A role can run on it only if its Mosaik
 * imports are among the `paths` of `buildRoles`.
 */
export interface Build {
  readonly entry: string
  readonly launch: Launcher
}

/** Builds the package from the working tree, as an installation does. */
export async function buildCurrent(): Promise<Build> {
  progress('building the package')
  run(ROOT, 'pnpm', 'run', 'prepack')
  return await buildRoles(DIST)
}

/** Bundles the roles, because stripping types at run time would add to the start time and memory of every process. */
async function buildRoles(dist: string): Promise<Build> {
  const dir = join(OUTPUT, 'roles')
  const built = (file: string): string => pathToFileURL(join(dist, file)).href
  const paths = {
    '@mosaik/node': built('index.js'),
    '@mosaik/libp2p': built('libp2p.js'),
    '@mosaik/sqlite': built('sqlite.js'),
    '@mosaik/sqlite/http': built('sqlite-http.js'),
    '@mosaik/sqlite/testing': built('sqlite-testing.js'),
    '@mosaik/adapters/bullmq': built('adapters-bullmq.js'),
    '@mosaik/adapters/keyv': built('adapters-keyv.js'),
    '@mosaik/adapters/outbox': built('adapters-outbox.js'),
    '@mosaik/adapters/rate-limit': built('adapters-rate-limit.js'),
    '@mosaik/adapters/session': built('adapters-session.js'),
    '@mosaik/adapters/unstorage': built('adapters-unstorage.js'),
  }
  await build({
    input: SOURCE_ROLES,
    platform: 'node',
    external: (id) => !id.startsWith('.') && !isAbsolute(id),
    output: { dir, cleanDir: true, paths },
  })
  const entry = join(dir, 'role.js')
  return { entry, launch: launcher(entry) }
}

function run(cwd: string, command: string, ...args: readonly string[]): void {
  execFileSync(command, args, { cwd, stdio: 'pipe' }) // an error contains the command and what it wrote to stderr
}
