/** Replays the bases and entries of a moment, and returns its state in the form of a backup. */
import { closeSync, openSync, writeFileSync } from 'node:fs'
import { concatItems, replayMachine, splitDatabase, splitSnapshot } from '@mosaik/collections/internal'
import type { Clock, ErrorCode, StoreId } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import { Replay, type ReplayResult } from '@mosaik/raft/internal'
import { loadSqlMachine, SQL_MACHINE_NAME } from '@mosaik/sqlite/internal'
import type { CollectionState } from '../../../monitor/index.ts'
import { quoted } from '../../../terminal/text.ts'
import { type Backup, isSavedKind, type SavedCollection, type SavedFile, type SavedGroup } from '../../backup/file.ts'
import { savedAs } from '../../backup/saver.ts'
import { collectionTitle, passes, select } from '../../backup/selection.ts'
import type { UnwrittenFile } from '../../backup/write.ts'
import { emptyStateIn, type Opened, stateIn } from '../../collections/copy.ts'
import type { Restorable } from '../logic/moments.ts'
import { utcText } from '../logic/times.ts'
import { assertBaseFits } from '../wire/base.ts'
import { logAt } from '../wire/names.ts'
import { entriesIn } from '../wire/rounds.ts'
import { readBaseBytes } from './base-files.ts'
import type { History, JudgedRound } from './reader.ts'

export interface RecoverOptions {
  readonly clock: Clock
  /** The program's own state machines. Each call must return a new one, or undefined for an unknown name. */
  readonly machineNamed?: ((name: string) => object | undefined) | undefined
  /** Creates an empty directory of the real file system, for a state on disk. */
  readonly newDirectory: () => string
  readonly onBase?: (title: string, bytes: number, total: number) => void
  readonly onReplayed?: (replayed: Replayed) => void
}

export interface Replayed extends Pick<ReplayResult, 'index' | 'verifiedAt'> {
  readonly title: string
  /** Number of entries since the base. */
  readonly entries: number
}

export interface Recovered extends AsyncDisposable {
  /** The states in memory. */
  readonly backup: Backup
  /** The states on disk. Their bytes can be read once, until this object is closed. */
  readonly files: readonly UnwrittenFile[]
}

interface Replaying extends Restorable {
  readonly replay: Replay
}

/** Rejects if a file is damaged, or if the replay differs from a root that the replicas have agreed on. */
export async function recover(history: History, moment: JudgedRound, options: RecoverOptions): Promise<Recovered> {
  await using replays = new AsyncDisposableStack()
  for (const each of moment.restorable) await naming(each, async () => assertBaseFits(each.subject, each.base))
  const machines = await Promise.all(moment.restorable.map((each) => machineFor(each, options)))
  const all: Replaying[] = []
  for (const [i, each] of moment.restorable.entries()) {
    const replay = await naming(each, () => loadBase(history, each, machines[i] as object, options))
    all.push({ ...each, replay: replays.use(replay) })
  }
  await applyEntries(history, moment, all)

  const collections: SavedCollection[] = []
  const groups: SavedGroup[] = []
  const files: UnwrittenFile[] = []
  for (const each of all) {
    const { subject, base, part } = each
    const result = await naming(each, () => each.replay.finish())
    const { index, verifiedAt, state } = result
    options.onReplayed?.({ title: collectionTitle(subject), index, entries: part.index - base.index, verifiedAt })
    if ('file' in state) {
      files.push({ ...factsOf(each, result), bytes: state.file })
      continue
    }
    const items = [...state.items]
    const opened = moment.opened?.[subject.group]
    if (base.machine === undefined)
      collections.push(...(await naming(each, async () => collectionsOf(each, index, concatItems(items), opened))))
    else groups.push({ ...factsOf(each, result), entries: items.length, items: concatItems(items) })
  }
  const selected = new Set(select([...collections, ...all.map(({ subject }) => subject)], history.options))
  const saved = new Set(collections.map(({ group }) => group))
  const backup = {
    createdAt: utcText(moment.from),
    collections: collections.filter((each) => selected.has(each)),
    groups,
    missing: [],
    emptyDatabases: [...selected].filter(({ kind, group }) => kind === 'database' && !saved.has(group)),
  }
  const owned = replays.move()
  return { backup, files, [Symbol.asyncDispose]: () => owned.disposeAsync() }
}

async function machineFor({ subject, base }: Restorable, { clock, machineNamed }: RecoverOptions): Promise<object> {
  if (base.machine === undefined)
    return replayMachine({ kind: subject.kind, id: subject.id as StoreId, capacity: subject.definition?.options.capacity })
  const { name } = base.machine
  const machine = name === SQL_MACHINE_NAME ? (await loadSqlMachine()).statementMachine(clock) : machineNamed?.(name)
  if (machine !== undefined) return machine
  const advice = 'pass --machines a module that exports it, or leave the group out with --exclude'
  throw new MosaikError('ERR_INVALID_OPTION', `the ${collectionTitle(subject)} needs the state machine ${quoted(name)}; ${advice}`)
}

async function loadBase(history: History, { subject, base }: Restorable, machine: object, options: RecoverOptions): Promise<Replay> {
  const { clock, onBase } = options
  const { signal } = history.options
  const read = async (onBytes: (bytes: Uint8Array) => void): Promise<void> => {
    let done = 0
    for await (const bytes of readBaseBytes(history.options, base)) {
      signal.throwIfAborted()
      onBytes(bytes)
      done += bytes.length
      onBase?.(collectionTitle(subject), done, base.bytes)
    }
  }
  if (!base.isOnDisk) {
    const pieces: Uint8Array[] = []
    await read((bytes) => pieces.push(bytes))
    return Replay.open(machine, base, Buffer.concat(pieces.splice(0)), clock)
  }
  // The writes block, because virtual time does not wait for real I/O.
  const write = async (path: string): Promise<void> => {
    const fd = openSync(path, 'wx', 0o600)
    await read((bytes) => writeFileSync(fd, bytes)).finally(() => closeSync(fd))
  }
  return Replay.open(machine, base, { directory: options.newDirectory(), write, signal, mustBlock: clock.isSimulated === true }, clock)
}

/** Reads the logs once for all groups. */
async function applyEntries(history: History, moment: JudgedRound, all: readonly Replaying[]): Promise<void> {
  const byBase = new Map(all.map((each) => [each.base.name, each]))
  const first = Math.min(...all.map(({ base }) => logAt(history.logs, base.name)))
  for await (const round of history.rounds(first, moment.log)) {
    history.options.signal.throwIfAborted()
    const isNeeded = round.groups.some(({ parts }) => parts.some(({ base, bytes }) => bytes > 0 && byBase.has(base)))
    for (const [part, entries] of isNeeded ? entriesIn(round) : []) {
      const each = byBase.get(part.base)
      if (each !== undefined) await naming(each, async () => each.replay.add(entries, part.after, part))
    }
    if (round.stamp === moment.stamp) return
  }
  throw new MosaikError('ERR_NOT_FOUND', `${history.logs[moment.log]} was deleted while it was read; work on a copy of the directory`)
}

/** Says in an error which group has failed. */
async function naming<T>({ subject }: Restorable, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (cause) {
    const code = MosaikError.is(cause) ? (cause.code as ErrorCode) : 'ERR_STORAGE'
    throw new MosaikError(
      code,
      `no file was written, since the ${collectionTitle(subject)} cannot be replayed: ${(cause as Error).message}`,
      { cause },
    )
  }
}

function collectionsOf({ subject, base }: Restorable, index: number, items: Uint8Array, opened: readonly Opened[] = []): SavedCollection[] {
  const state = subject as CollectionState
  const version = { lineage: base.lineage, index }
  if (subject.kind !== 'database') return [savedAs(state, { ...version, secret: undefined, ...splitSnapshot(subject.kind, items) })]
  const { collections, now } = splitDatabase({ ...version, items })
  const written = collections
    .filter(({ kind }) => isSavedKind(kind))
    .map((each) => savedAs(stateIn(state, each), { ...version, secret: undefined, ...splitSnapshot(each.kind, each.items, now) }))
  // As in an ordinary backup, a collection that is open but unwritten is saved as empty, so that a restore clears it.
  const existing = new Set(collections.map(({ id }) => id))
  const unwritten = opened
    .filter(({ id, kind }) => isSavedKind(kind) && !existing.has(id))
    .map((each) => savedAs(emptyStateIn(state, each), { ...version, secret: undefined, count: 0, items: new Uint8Array() }))
  return [...written, ...unwritten].filter((saved) => base.selection === undefined || passes(saved, base.selection))
}

function factsOf({ subject, base }: Restorable, { index, rulesVersion }: ReplayResult): Omit<SavedFile, 'bytes'> {
  const machine = { ...(base.machine as SavedGroup['machine']), rulesVersion }
  return { name: subject.name, kind: 'group', group: subject.group, machine, version: { lineage: base.lineage, index }, isStale: false }
}
