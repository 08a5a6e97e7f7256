import { spawnSync } from 'node:child_process'
import { mkdtempDisposable, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts } from '../ports.ts'
import { startServer } from './server.ts'
import { ended } from './until.ts'

const COMMAND = 'dqlite-benchmark'
/** Time for which a run may exceed its duration, ms. */
const SLACK_MS = 60_000

export const hasDqlite: boolean = spawnSync(COMMAND, ['--help']).status === 0

/** Returns the inserts per second of three new dqlite nodes. The leader runs one writer, because further ones only get errors. */
export async function dqliteRate(parent: string, seconds: number): Promise<number> {
  await using room = await mkdtempDisposable(join(parent, 'bench-dqlite-'))
  const [leader = '', ...followers] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  const start = (address: string, ...flags: string[]) => startServer(COMMAND, ['--dir', room.path, '--db', address, ...flags])
  const driver = start(leader, '--driver', '--cluster', [leader, ...followers].join(), '--duration', `${seconds}`)
  const others = followers.map((address) => start(address, '--join', leader))
  const timer = setTimeout(() => driver.kill('SIGKILL'), 1_000 * seconds + SLACK_MS)
  await ended(driver)
  clearTimeout(timer)
  for (const other of others) other.kill('SIGKILL')
  await Promise.all(others.map(ended))
  const results = join(room.path, leader, 'results')
  const [file = ''] = await readdir(results)
  return Number(/^n (\d+)/.exec(await readFile(join(results, file), 'utf8'))?.[1]) / seconds
}
