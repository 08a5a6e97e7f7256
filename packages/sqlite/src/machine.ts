import { resolve } from 'node:path'
import { isPromise } from 'node:util/types'
import { MosaikError } from '@mosaik/core'
import { check, closedError } from '@mosaik/core/internal'
import type { CheckpointBackup, DiskStateMachine, SnapshotReceiver } from '@mosaik/raft'
import { fileBytes } from './driver/files.ts'
import { checkFile } from './driver/page-check.ts'
import { refused } from './driver/refusals.ts'
import { copyBackup, noteOfBackup } from './driver/restore.ts'
import { localFailure } from './driver/runtime.ts'
import { StateDirectory } from './driver/state-directory.ts'
import { userDatabase } from './driver/user-database.ts'
import type { SqliteDatabase, SqliteMachineOptions } from './types.ts'

type DatabaseWork<Result = void> = (db: SqliteDatabase) => Result

/**
 * Returns a machine for `groups.join` whose state is a SQLite database. It opens nothing until it joins as a member, and
 * serves one member at a time. The group needs `replicas` and a data directory.
 */
export function sqliteMachine<Command, Query, Result, Reply = void>(
  options: SqliteMachineOptions<Command, Query, Result, Reply>,
): DiskStateMachine<Command, Query, Result, Reply> {
  const { name, version, codecs, setup, apply, query } = check.options('the argument of sqliteMachine', options)
  const names = ['name', 'version', 'codecs', 'setup', 'migrations', 'apply', 'query']
  for (const key of Object.keys(options ?? {})) check.oneOf('an option of sqliteMachine', key, names)
  const runner = new MachineRunner(check.text('name', name), check.callback('setup', setup))
  check.having('the argument of sqliteMachine', options, ['apply', 'query'])
  const migrations = check.list('migrations', options.migrations, (item, value: DatabaseWork | undefined) =>
    check.callback(item, value ?? null),
  )
  return {
    name,
    ...(version !== undefined && { version }),
    ...(codecs !== undefined && { codecs }),
    rulesVersion: migrations.length,
    get bytes() {
      return runner.bytes
    },
    get queryFailure() {
      return runner.queryFailure
    },
    apply: (command, context) => runner.write((db) => apply(db, command, { ...context, rulesVersion: context.rulesVersion ?? 0 })) as Reply,
    query: (asked) =>
      runner.use(({ current: { connection, rulesVersion } }) =>
        connection.read(() => runner.lend((db) => query(db, asked, { rulesVersion }))),
      ),
    applyRules: (rulesVersion) => runner.migrate(rulesVersion, (db) => migrations[rulesVersion - 1]?.(db)),
    recover: (directory, isDamaged = false) => runner.recover(directory, isDamaged),
    checkpoint: (note) => runner.use((files) => files.checkpoint(note)),
    digest: () => runner.use((files) => files.current.connection.changes.digest()),
    source: () => runner.use((files) => files.view()),
    receiver: () => runner.receiver(),
    openBackup: (path) => runner.openBackup(resolve(path)),
    verifyFiles: (what, how) => checkFile(typeof what === 'object' ? what.path : runner.use((files) => files.pathOf(what)), how),
    keepCheckpoint: (path) => runner.use((files) => files.keep(path)),
    close: () => runner.close(),
  }
}

/** Opens and closes a machine's files, and lends the database to the user's functions. */
class MachineRunner {
  readonly #name: string
  readonly #setup: DatabaseWork | undefined
  #files: StateDirectory | undefined
  #isLent = false
  readonly #db = userDatabase(() => {
    if (this.#isLent && this.#files !== undefined) return this.#files.current.connection
    throw refused('using db outside setup, a migration, apply or query', 'read all rows before the function returns or awaits')
  })

  constructor(name: string, setup: DatabaseWork | undefined) {
    this.#name = JSON.stringify(name)
    this.#setup = setup
  }

  get bytes(): number {
    return this.#files?.bytes ?? 0
  }

  get queryFailure(): Error | undefined {
    return this.#files?.current.connection.queryFailure
  }

  /** Runs `work` on the open files, and gives SQLite's failures the codes that the group understands. */
  use<Result>(work: (files: StateDirectory) => Result): Result {
    const files = this.#files
    if (files === undefined) throw closedError(`the machine ${this.#name}`)
    if (this.#isLent) throw refused(`calling the machine ${this.#name} from its own function`, 'use db instead')
    try {
      return work(files)
    } catch (error) {
      throw localFailure(error, files.path) ?? error
    }
  }

  lend<Result>(work: DatabaseWork<Result>): Result {
    this.#isLent = true
    try {
      return work(this.#db)
    } finally {
      this.#isLent = false
    }
  }

  write<Reply>(work: DatabaseWork<Reply>): Reply | Error {
    return this.use((files) =>
      files.current.connection.write(() => {
        const reply = this.lend(work)
        if (!isPromise(reply)) return reply
        reply.catch(() => {}) // the refusal below reports the mistake
        throw refused('an async function', 'setup, migrations and apply must be synchronous; remove async and await')
      }),
    )
  }

  migrate(rulesVersion: number, work: DatabaseWork): void {
    const cause: unknown = this.write(work)
    if (Error.isError(cause)) {
      const what = `${rulesVersion === 0 ? 'setup' : `migration ${rulesVersion}`} of the machine ${this.#name}`
      throw new MosaikError('ERR_HANDLER_FAILED', `${what} failed: ${cause.message}; correct it, and restart the members`, { cause })
    }
    this.use((files) => (files.current.rulesVersion = rulesVersion))
  }

  recover(directory: string, isDamaged: boolean): Uint8Array | undefined {
    if (this.#files !== undefined) {
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        `the machine ${this.#name} is already open in ${this.#files.path}; call sqliteMachine() once for each member`,
      )
    }
    this.#files = new StateDirectory(resolve(directory))
    try {
      if (!this.use((files) => files.open(isDamaged))) this.receiver().commit()
      return this.#files.current.note
    } catch (error) {
      this.close()
      throw error
    }
  }

  receiver(): SnapshotReceiver {
    return this.use((files) => {
      const path = files.createIncoming()
      return {
        add: (items) =>
          files.append(
            path,
            items.map(([, value]) => value),
          ),
        commit: () => {
          const isInitial = fileBytes(path) === 0
          this.use(() => files.adopt(path))
          if (isInitial && this.#setup !== undefined) this.migrate(0, this.#setup)
        },
      }
    })
  }

  openBackup(from: string): CheckpointBackup {
    return {
      note: noteOfBackup(from),
      load: (signal) =>
        this.use(async (files) => {
          const path = files.createIncoming()
          await copyBackup(from, path, signal).catch((error: unknown) => Promise.reject(localFailure(error, path) ?? error))
          return { commit: () => this.use(() => files.adopt(path)) }
        }),
    }
  }

  close(): void {
    const files = this.#files
    this.#files = undefined
    files?.close()
  }
}
