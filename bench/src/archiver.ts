/** Runs the built commands `mosaik backup --follow` and `mosaik history`, and observes the archiver's directory. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdirSync, readFileSync, statSync, watch } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { zstdDecompressSync } from 'node:zlib'
import { DIST } from './builds.ts'
import { pause } from './pause.ts'
import { NETWORK_SECRET, SQL_KEY } from './roles/service-calls.ts'

const MOSAIK = join(DIST, 'bin/mosaik.js')
const LOGS = '*.log*'
/** The size of the two lengths and the checksum that begin each record of a log. */
const RECORD_PREFIX = 12
const PATIENCE_MS = 60_000

/** The head of a round, as docs/protocol/history.md describes it. */
interface Round {
  readonly from: number
  readonly to: number
  readonly groups: readonly { readonly problem?: string }[]
}

export interface Archiver extends AsyncDisposable {
  readonly pid: number
  /** Resolves when the directory has all earlier writes. */
  caughtUp(): Promise<void>
  /** Returns the age of the newest moment in the directory, in ms, for every tenth ms between the two times. */
  lags(from: number, to: number): number[]
}

/** Starts an archiver with default settings for a service with one group. Resolves when its first base is complete. */
export async function startArchiver(directory: string, port: number, hasSql: boolean): Promise<Archiver> {
  mkdirSync(directory)
  const writtenAt: number[] = []
  const watcher = watch(directory, (event, name) => {
    if (event === 'change' && name?.includes('.log') === true) writtenAt.push(Date.now())
  }).unref()
  const env = {
    MOSAIK_NETWORK_ID: 'bench',
    MOSAIK_NETWORK_SECRET: NETWORK_SECRET,
    MOSAIK_BOOTSTRAP: `127.0.0.1:${port}`,
    MOSAIK_LISTEN: '127.0.0.1:0',
    MOSAIK_ZERO_CONFIG: 'off',
    ...(hasSql && { MOSAIK_CLI_GROUP_SECRET: SQL_KEY }),
  }
  const child = spawn(process.execPath, [MOSAIK, 'backup', directory, '--follow', '--json'], { env, stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  await Promise.race([once(createInterface({ input: child.stdout }), 'line'), exited])
  if (child.exitCode !== null) throw new Error(`the archiver has exited with ${child.exitCode}`)
  return {
    pid: child.pid as number,
    caughtUp: () => caughtUp(directory),
    lags(from, to) {
      const moments = momentsIn(directory).map((round) => ({ ...round, at: writtenAt.find((at) => at >= round.to) ?? Infinity }))
      const lags: number[] = []
      for (let now = from; now < to; now += 10) lags.push(now - (moments.findLast(({ at }) => at <= now)?.from ?? NaN))
      return lags
    },
    async [Symbol.asyncDispose]() {
      watcher.close()
      child.kill()
      await exited
    },
  }
}

/** Resolves when the archiver that writes `directory` has saved all earlier writes. */
export async function caughtUp(directory: string): Promise<void> {
  const since = Date.now()
  while (!momentsIn(directory).some(({ from }) => from > since)) {
    if (Date.now() - since > PATIENCE_MS) throw new Error(`the archiver has saved no moment for ${PATIENCE_MS / 1_000} s`)
    await pause(1_000)
  }
}

/** Runs `mosaik history` on the directory, and returns the values that it prints. */
export async function history<Value>(directory: string, ...flags: string[]): Promise<Value[]> {
  const env = { TMPDIR: join(directory, '..') }
  const { stdout } = await promisify(execFile)(process.execPath, [MOSAIK, 'history', directory, ...flags, '--json'], { env })
  const lines = stdout.trim().split('\n')
  return lines.map((line) => JSON.parse(line) as Value)
}

export function filesIn(directory: string, kind: 'logs' | 'bases'): { readonly count: number; readonly bytes: number } {
  const paths = globSync(join(directory, kind === 'logs' ? LOGS : '*.gz'))
  return { count: paths.length, bytes: paths.reduce((sum, path) => sum + statSync(path).size, 0) }
}

function momentsIn(directory: string): Round[] {
  const rounds = globSync(join(directory, LOGS)).toSorted().flatMap(roundsIn)
  return rounds.filter(({ groups }) => groups.length > 0 && groups.every(({ problem }) => problem === undefined))
}

function roundsIn(path: string): Round[] {
  const log = readFileSync(path)
  const rounds: Round[] = []
  let head: Buffer | undefined
  let at = log.indexOf('\n') + 1
  while (at + RECORD_PREFIX <= log.length) {
    const headEnd = at + RECORD_PREFIX + log.readUInt32BE(at)
    const end = headEnd + log.readUInt32BE(at + 4)
    if (end > log.length) break
    head = zstdDecompressSync(log.subarray(at + RECORD_PREFIX, headEnd), head && { dictionary: head })
    rounds.push(JSON.parse(head.toString()) as Round)
    at = end
  }
  return rounds
}
