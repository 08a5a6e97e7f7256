/** Runs the archiver and the replay in the simulated world, on a simulated disk. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { format } from 'node:util'
import { formatOf, unpackItems } from '@mosaik/collections/internal'
import { type Clock, type Disk, silentLogger } from '@mosaik/core'
import type { Network } from '@mosaik/node'
import { withMonitor } from '../../src/connect.ts'
import type { SavedCollection, SavedGroup } from '../../src/data/backup/file.ts'
import { type ArchiverOptions, runArchiver } from '../../src/data/history/driver/archiver.ts'
import { History, type JudgedRound, type ReaderOptions } from '../../src/data/history/driver/reader.ts'
import { recover, type RecoverOptions, type Replayed } from '../../src/data/history/driver/recover.ts'
import { momentAt, newestState } from '../../src/data/history/driver/seek.ts'

export const DIRECTORY = '/history'
const DAY_MS = 86_400_000

export interface RunningArchiver {
  readonly warnings: readonly string[]
  /** Settles as `runArchiver` does. */
  readonly done: Promise<void>
  stop(): Promise<void>
}

/** `network` is a node with the tag `VISITOR` that knows an address of the service. */
export function startArchiver(network: Network, disk: Disk, options: Partial<ArchiverOptions> = {}): RunningArchiver {
  const warnings: string[] = []
  const client = withMonitor(network, { ...silentLogger, warn: (...words) => void warnings.push(format(...words)) })
  const stopping = new AbortController()
  const defaults = { directory: DIRECTORY, only: [], exclude: [], secrets: [], groupSecrets: [], keep: 7 * DAY_MS, baseEvery: DAY_MS }
  const done = runArchiver(client, { ...defaults, disk, signal: stopping.signal, ...options }).finally(() => client[Symbol.dispose]())
  done.catch(() => {}) // a test that kills the archiver does not wait for it
  const stop = (): Promise<void> => {
    stopping.abort()
    return done
  }
  return { warnings, done, stop }
}

export function openHistory(disk: Disk, options: Partial<ReaderOptions> = {}): Promise<History> {
  return History.open({ disk, directory: DIRECTORY, only: [], exclude: [], signal: new AbortController().signal, ...options })
}

export interface State {
  readonly from: number
  readonly to: number
  readonly collections: readonly SavedCollection[]
  readonly groups: readonly SavedGroup[]
  readonly replayed: readonly Replayed[]
  /** The file of each state on disk, by its group's name. */
  readonly files: ReadonlyMap<string | undefined, Buffer>
  /** Returns the entries of a collection that has plain ones, or undefined if the state lacks it. */
  entries(collection: string): unknown[] | undefined
  /** Returns the first column of a query. */
  column(sql: string, group?: string): unknown[]
}

/** Replays a moment, or the one that `--at` would choose for a time. */
export async function stateAt(
  history: History,
  at: number | 'latest' | JudgedRound,
  options: Pick<RecoverOptions, 'machineNamed'> & { readonly clock: Clock },
): Promise<State> {
  const moment = typeof at === 'object' ? at : await (at === 'latest' ? newestState(history) : momentAt(history, at))
  using scratch = temporaryDirectory()
  const replayed: Replayed[] = []
  const newDirectory = (): string => mkdtempSync(join(scratch.path, 'replay-'))
  await using state = await recover(history, moment, { ...options, newDirectory, onReplayed: (each) => replayed.push(each) })
  const { collections, groups = [] } = state.backup
  const files = new Map(state.files.map(({ name, bytes }) => [name, Buffer.concat(Array.from(bytes, (piece) => Buffer.from(piece)))]))
  return {
    from: moment.from,
    to: moment.to,
    collections,
    groups,
    replayed,
    files,
    entries: (name) => {
      const saved = collections.find((each) => each.name === name)
      return saved && Array.from(unpackItems(saved.items), (item) => formatOf(saved.kind as 'map').entryOf(item))
    },
    column: (sql, group = 'sql') => columnIn(files.get(group) as Buffer, sql),
  }
}

function columnIn(file: Buffer, sql: string): unknown[] {
  using scratch = temporaryDirectory()
  const path = join(scratch.path, 'state.db')
  writeFileSync(path, file)
  using db = new DatabaseSync(path, { readOnly: true })
  return db
    .prepare(sql)
    .all()
    .map((row) => Object.values(row)[0])
}

function temporaryDirectory(): Disposable & { readonly path: string } {
  const path = mkdtempSync(join(tmpdir(), 'mosaik-history-'))
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) }
}
