/** The half of a restore that `mosaik restore` runs: it prepares a file, stages it through the log, and has it replace the database. */
import { closeSync, openSync, rmSync } from 'node:fs'
import { type Clock, MosaikError, sleep } from '@mosaik/core'
import { abortable, diskTroubleOf } from '@mosaik/core/internal'
import { lineageOfNote } from '@mosaik/raft/internal'
import { hasChecksum } from '../driver/backup-checksum.ts'
import { DatabaseFile, hasWriters } from '../driver/database-file.ts'
import { correctQuotesOnce } from '../driver/double-quotes.ts'
import { fileBytes, readAt } from '../driver/files.ts'
import { deferKeys } from '../driver/foreign-keys.ts'
import { copyBackup, isOfOwnMachine, noteOfBackup, unusable } from '../driver/restore.ts'
import { localFailure, sqlite } from '../driver/runtime.ts'
import { sealCopy } from '../driver/seal.ts'
import { NO_PARTS, withPart } from '../driver/staged-file.ts'
import { OWN_TABLE } from '../driver/stored-sums.ts'
import { RESTORE_BEAT_MS } from './driver/abandoned-files.ts'
import { SqlCalls, type SqlGroup } from './driver/calls.ts'
import { SqlHandle } from './driver/client.ts'
import { USER_TABLES } from './driver/staging.ts'
import { MAX_WAIT_MS, Turns } from './driver/turns.ts'
import { RESULT_CODES } from './logic/errors.ts'
import type { SqlClient } from './types.ts'
import { POLL_MS, type RestoreCommand, type SqlReply, type Writer } from './wire/messages.ts'
import { typeOfTuple } from './wire/tuples.ts'

export { verifyBackup } from '../driver/restore.ts'

export { keepDroppedJobs } from './dropped-jobs.ts'

const PART_BYTES = 2 ** 20
const PARTS_IN_FLIGHT = 4
/** Timeout of a part, ms. It outlasts the restart of a replica. */
const STAGE_MS = 60_000
/** Timeout of the replacement, ms. A replica that has restarted meanwhile must first assemble the whole file. */
const LOAD_MS = 600_000
/** Longest wait until the group has discarded the file of another restore, ms. */
const BUSY_MS = 180_000
const BELOW_LEVEL =
  'its group has not risen to level 6; once all replicas run release 0.14 or later, call group.upgrade() or run "mosaik group NAME upgrade"'
const REFUSALS: Readonly<Record<string, string>> = {
  busy: 'another restore is staging a file; wait until it has ended',
  lost: 'the group has discarded the staged file, because this command was silent for too long; repeat the restore',
  crowded: 'too many writers are waiting; repeat the restore',
}

export interface PrepareOptions {
  readonly signal: AbortSignal
  /** Whether `from` is a temporary file, which is removed to make room. */
  readonly isCopy?: boolean
  /** Set in virtual time, which cannot wait for a thread. */
  readonly mustBlock?: boolean
}

export interface PreparedCopy {
  readonly bytes: number
  /** The warnings about corrected schema texts. */
  readonly warnings: readonly string[]
  /** Whether the original is recognizably the state of a `sqliteMachine`. */
  readonly hasOwnMachine: boolean
  /** Whether the original has matched the checksum of a backup. A file that another program has written or edited has none. */
  readonly isVerified: boolean
  /** The lineage of the group that has written the original. Undefined for the file of another program. */
  readonly lineage: string | undefined
}

/**
 * Copies a database, and gives the copy all that a group's file has at level 6.
 * Rejects with `ERR_INVALID_DATUM` if the file is unusable.
 */
export async function prepareRestore(from: string, to: string, options: PrepareOptions): Promise<PreparedCopy> {
  const { signal, isCopy = false, mustBlock = false } = options
  const note = noteOfBackup(from)
  try {
    const hasOwnMachine = isOfOwnMachine(from)
    const isVerified = hasChecksum(from)
    await copyBackup(from, to, signal)
    if (isCopy) rmSync(from)
    const warnings = raiseToLevel(to)
    await sealCopy(to, { signal, mustBlock })
    new DatabaseFile(to).close()
    return { bytes: fileBytes(to), warnings, hasOwnMachine, isVerified, lineage: note && lineageOfNote(note) }
  } catch (cause) {
    signal.throwIfAborted()
    const failure = localFailure(cause, to) ?? (cause as Error)
    const isOfSystem = diskTroubleOf(failure) !== undefined || /^E[A-Z]+$/.test(String((failure as { code?: unknown }).code))
    throw isOfSystem || MosaikError.is(failure, 'ERR_INVALID_DATUM') ? failure : unusable(from, cause)
  }
}

/** Does what the entries before level 6 do to the file of the option `restore`. */
function raiseToLevel(path: string): string[] {
  using db = new sqlite.DatabaseSync(path, { defensive: true, readBigInts: true })
  db.exec(`BEGIN; ${OWN_TABLE}; UPDATE _mosaik SET note = NULL, rules = 0`)
  if (!hasWriters(db)) db.exec('ALTER TABLE _mosaik ADD COLUMN writers')
  deferKeys(db)
  const warnings = correctQuotesOnce(db, false)
  db.exec('COMMIT; PRAGMA incremental_vacuum')
  return warnings
}

/** One restore into a group of `openSql`. Disposing of it discards a staged file that has replaced nothing. */
export interface SqlRestore extends AsyncDisposable {
  /** Waits until no other file is staged, and returns whether the database has tables. Rejects with `ERR_UNSUPPORTED` below level 6. */
  check(options: { readonly signal: AbortSignal; readonly onBusy?: () => void }): Promise<boolean>
  /** Sends a file of `prepareRestore`. The database stays unchanged. */
  stage(
    path: string,
    options: { readonly signal: AbortSignal; readonly onProgress?: (bytes: number) => void; readonly partBytes?: number },
  ): Promise<void>
  /** Replaces the database, in this client's turn among the writers. It has changed nothing if it rejects, except with `ERR_UNKNOWN`. */
  load(options: { readonly signal: AbortSignal; readonly replace: boolean }): Promise<void>
}

export function restoreInto(client: SqlClient): SqlRestore {
  return new Restore(client)
}

class Restore implements SqlRestore {
  readonly #client: SqlClient
  readonly #calls: SqlCalls
  readonly #clock: Clock
  #writer: Writer
  #parts = NO_PARTS
  /** Defined while the group may have a part. */
  #stopBeats: (() => void) | undefined

  constructor(client: SqlClient) {
    const { endpoint, isMember } = SqlHandle.siblingsOf(client as SqlHandle).calls
    const { group } = client
    const timeouts: Record<string, { timeout: number }> = { stage: { timeout: STAGE_MS }, load: { timeout: LOAD_MS } }
    const patient: SqlGroup = {
      execute: (command) => group.execute(command as never, timeouts[typeOfTuple(command) as string]) as ReturnType<SqlGroup['execute']>,
      query: (query) => group.query(query as never),
      close: () => group.close(),
    }
    this.#client = client
    this.#calls = new SqlCalls(patient, endpoint, 'bigint', isMember)
    this.#clock = endpoint.clock
    this.#writer = this.#calls.newWriter()
  }

  async check({ signal, onBusy }: Parameters<SqlRestore['check']>[0]): Promise<boolean> {
    const ask = (): Promise<SqlReply> =>
      abortable(this.#calls.send({ type: 'discard', writer: this.#writer }), signal).catch((cause: unknown) => {
        throw MosaikError.is(cause, 'ERR_HANDLER_FAILED') ? new MosaikError('ERR_UNSUPPORTED', BELOW_LEVEL, { cause }) : cause
      })
    let reply = await ask()
    if (reply === 'busy') onBusy?.()
    for (const end = this.#clock.monotonic() + BUSY_MS; reply === 'busy' && this.#clock.monotonic() < end; reply = await ask())
      await sleep(this.#clock, 2 * POLL_MS, { signal })
    assertDone(reply)
    return (await abortable(this.#client.execute(USER_TABLES), signal)).rows.length > 0
  }

  async stage(path: string, { signal, onProgress, partBytes = PART_BYTES }: Parameters<SqlRestore['stage']>[1]): Promise<void> {
    using resources = new DisposableStack()
    const fd = resources.adopt(openSync(path, 'r'), closeSync)
    const size = fileBytes(path)
    const pending: Promise<void>[] = []
    this.#beat()
    for (let at = 0; at < size; at += partBytes) {
      if (pending.length >= PARTS_IN_FLIGHT) await abortable(pending.shift() as Promise<void>, signal)
      const bytes = readAt(fd, at, Math.min(partBytes, size - at))
      const sent = this.#calls.send({ type: 'stage', writer: this.#writer, number: this.#parts.count, bytes }).then((reply) => {
        assertDone(reply)
        onProgress?.(at + bytes.length)
      })
      sent.catch(() => {}) // only the first failure is reported
      pending.push(sent)
      this.#parts = withPart(this.#parts, bytes)
    }
    for (const sent of pending) await abortable(sent, signal)
  }

  async load({ signal, replace }: Parameters<SqlRestore['load']>[0]): Promise<void> {
    const calls = this.#calls
    const turns = new Turns(calls)
    const since = this.#clock.monotonic()
    try {
      for (;;) {
        signal.throwIfAborted()
        const reply = await this.#sendLoad({ type: 'load', writer: this.#writer, hash: this.#parts.hash, mayReplace: replace }, signal)
        if (reply !== 'queued') return this.#onLoaded(reply)
        const turn = await abortable(turns.wait(this.#writer, since, false), signal)
        if (turn === 'late')
          throw new MosaikError('ERR_TIMEOUT', `other writers have kept the database for ${MAX_WAIT_MS} ms; repeat the restore`)
        if (turn === 'ready') continue
        calls.leave(this.#writer)
        this.#writer = calls.newWriter()
      }
    } catch (error) {
      turns.endAll('lost')
      calls.leave(this.#writer)
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#stopBeats === undefined) return
    this.#endBeats()
    // The leader discards the rest. If this command is lost, it begins once the beats have been missing for a while.
    this.#calls.tell({ type: 'discard', writer: this.#writer })
    await Promise.race([this.#calls.told(), sleep(this.#clock, 2 * POLL_MS)])
  }

  #sendLoad(command: RestoreCommand, signal: AbortSignal): Promise<SqlReply> {
    return abortable(this.#calls.send(command), signal).catch((cause: Error) => {
      throw MosaikError.is(cause, 'ERR_OFFLINE') ? cause : new MosaikError('ERR_UNKNOWN', cause.message, { cause })
    })
  }

  #onLoaded(reply: SqlReply): void {
    assertDone(reply)
    this.#endBeats()
  }

  #beat(): void {
    this.#stopBeats = this.#clock.after(RESTORE_BEAT_MS, () => {
      this.#calls.tell({ type: 'beat', writer: this.#writer, hasWorked: false })
      this.#beat()
    })
  }

  #endBeats(): void {
    this.#stopBeats?.()
    this.#stopBeats = undefined
  }
}

function assertDone(reply: SqlReply): void {
  if (reply === 'done') return
  if (typeof reply === 'string') throw new MosaikError('ERR_NOT_ALLOWED', REFUSALS[reply] ?? reply)
  const { code, message } = reply.failure ?? {}
  if (code !== RESULT_CODES.FULL) throw new MosaikError('ERR_NOT_ALLOWED', String(message))
  throw new MosaikError('ERR_FULL', "the replicas' volumes have no free space for it; enlarge them, and repeat the restore")
}
