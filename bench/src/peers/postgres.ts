import { execFile } from 'node:child_process'
import { existsSync, globSync } from 'node:fs'
import { chown, mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '../ports.ts'
import { startServer } from './server.ts'
import { ended, until } from './until.ts'

/** The directory of Debian's newest PostgreSQL. */
const PROGRAMS = globSync('/usr/lib/postgresql/*/bin').toSorted().at(-1) ?? '/usr/bin'
/** PostgreSQL refuses to run as root. */
const NOBODY = process.getuid?.() === 0 ? 65_534 : undefined
const SETTINGS = ['listen_addresses=127.0.0.1', 'unix_socket_directories=', 'synchronous_standby_names=ANY 1 (*)']
const STANDBYS = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'"

export const POSTGRES: string = join(PROGRAMS, 'postgres')
export const hasPostgres: boolean = existsSync(POSTGRES)

function commandOf(program: string, args: readonly string[]): [string, readonly string[]] {
  const path = join(PROGRAMS, program)
  return NOBODY === undefined ? [path, args] : ['setpriv', [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups', path, ...args]]
}

/** Starts a primary and two standbys, until `stack` is disposed of. A commit waits for the faster standby's disk. Returns the primary's URL. */
export async function startPostgres(parent: string, stack: AsyncDisposableStack): Promise<string> {
  const { path: cwd } = stack.use(await mkdtempDisposable(join(parent, 'bench-postgres-')))
  if (NOBODY !== undefined) await chown(cwd, NOBODY, NOBODY)
  const ports = await freePorts(3)
  const url = `postgres://bench@127.0.0.1:${ports[0]}/postgres`
  const run = (program: string, ...args: string[]) => promisify(execFile)(...commandOf(program, args), { cwd })
  for (const [i, port] of ports.entries()) {
    if (i === 0) await run('initdb', '-D', `${i}`, '--username=bench', '--auth=trust', '--no-locale', '--encoding=UTF8')
    else await run('pg_basebackup', '-D', `${i}`, '--dbname', url, '--write-recovery-conf', '--checkpoint=fast')
    const server = startServer(...commandOf('postgres', ['-D', `${i}`, '-p', `${port}`, ...SETTINGS.map((each) => `--${each}`)]), cwd)
    stack.defer(() => {
      server.kill('SIGQUIT')
      return ended(server)
    })
    await until(`PostgreSQL with ${i} standbys`, async () => Number((await run('psql', '-XAtc', STANDBYS, url)).stdout) === i || undefined)
  }
  return url
}
