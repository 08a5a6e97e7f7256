/** A member's half of a restore: the commands that stage a file, discard it, or make it the database. */
import type { DatabaseSync } from 'node:sqlite'
import { inSteps, type Unfinished } from '@mosaik/core/internal'
import type { ApplyContext } from '@mosaik/raft'
import type { MachineRunner } from '../../driver/machine-runner.ts'
import { CREATE_STAGED_TABLE, NO_PARTS, STAGED_TABLE, stagedIn, type StagedParts, withPart } from '../../driver/staged-file.ts'
import { ROW_SUM_LEVEL } from '../../logic/traits.ts'
import { failureOf, RESULT_CODES } from '../logic/errors.ts'
import { isRestoreCommand, malformed, type RestoreCommand, type SqlCommand, type SqlReply, type Writer } from '../wire/messages.ts'
import type { SqlState } from './commands.ts'

/** Number of parts that one command assembles or discards, so that none takes long. */
const PARTS_PER_COMMAND = 4
export const USER_TABLES =
  "SELECT 1 FROM main.sqlite_schema WHERE type = 'table' AND name NOT GLOB '_mosaik*' AND name NOT GLOB 'sqlite_*' LIMIT 1"

/** What this member has seen of the client whose file is staged. It is not replicated. */
export interface StagingClient {
  readonly client: string
  /** Number of its commands. */
  commands: number
  hasGivenUp: boolean
}

/** What a restore needs of its `SqlMember`. */
interface StagingMember {
  use<Result>(work: (state: SqlState) => Result): Result
  apply(command: Exclude<SqlCommand, RestoreCommand>, context: ApplyContext): SqlReply
  replaceFile(replace: () => Error | undefined): Error | undefined
}

export class Staging {
  /** Undefined while no file is staged. */
  owner: StagingClient | undefined
  /** Called when `owner` has been set. */
  onStaged: (() => void) | undefined
  readonly #runner: MachineRunner
  readonly #member: StagingMember

  constructor(runner: MachineRunner, member: StagingMember) {
    this.#runner = runner
    this.#member = member
  }

  /** Applies any command of the machine. It hands those that are no part of a restore to the member. */
  apply(command: SqlCommand, context: ApplyContext): SqlReply | Unfinished<SqlReply> | Error {
    if (command.writer.client === this.owner?.client) this.owner.commands++
    if (!isRestoreCommand(command)) return this.#member.apply(command, context)
    // Release 0.13 does not know these commands, and its reply is stored too.
    if (context.isBelowLevel === true || (context.level ?? ROW_SUM_LEVEL) < ROW_SUM_LEVEL) return malformed('command')
    const staged = this.refresh()
    const { type, writer } = command
    if (type === 'load') return this.#load(command, staged)
    if (staged !== undefined && staged.client !== writer.client) return 'busy'
    if (type === 'stage') return this.#stage(command, staged, context)
    return staged === undefined ? 'done' : this.#discard(staged, context)
  }

  /** Reads what is staged, and drops an assembly of anything else. It must be called whenever the state has been replaced. */
  refresh(): StagedParts | undefined {
    const staged = this.#read(stagedIn)
    this.#runner.use((files) => {
      if (files.assembly !== undefined && files.assembly.client !== staged?.client) files.discardAssembly()
    })
    if (staged?.client === this.owner?.client) return staged
    this.owner = staged && { client: staged.client, commands: 0, hasGivenUp: false }
    if (staged !== undefined) this.onStaged?.()
    return staged
  }

  #stage(command: RestoreCommand & { type: 'stage' }, staged: StagedParts | undefined, context: ApplyContext): SqlReply {
    const { number, bytes } = command
    const { client } = command.writer
    if (number !== (staged?.count ?? 0)) return 'lost'
    const { count, hash } = withPart(staged ?? NO_PARTS, bytes)
    const insert = `INSERT INTO ${STAGED_TABLE} VALUES (?, ?, ?, ?)`
    const error = this.#write(context, staged === undefined ? CREATE_STAGED_TABLE : undefined, (db) => {
      db.prepare(insert).run(BigInt(number), client, hash, bytes)
    })
    if (error !== undefined) return { results: [], failure: failureOf(error, null) }
    this.refresh()
    for (let left = PARTS_PER_COMMAND; left > 0 && this.#assembleNext({ client, count, hash });) left--
    return 'done'
  }

  /** Removes the last parts, whose pages are at the end of the file, and with the first part the table. */
  #discard({ count }: StagedParts, context: ApplyContext): SqlReply {
    const kept = count - PARTS_PER_COMMAND
    const error = this.#write(context, kept > 0 ? undefined : `DROP TABLE ${STAGED_TABLE}`, (db) => {
      if (kept > 0) db.prepare(`DELETE FROM ${STAGED_TABLE} WHERE number >= ?`).run(BigInt(kept))
    })
    if (error !== undefined) return { results: [], failure: failureOf(error, null) }
    this.#runner.use((files) => {
      files.discardAssembly()
      files.current.giveBackPages()
    })
    this.refresh()
    if (this.owner === undefined) return 'done'
    this.owner.hasGivenUp = true
    return 'busy'
  }

  #load(command: RestoreCommand & { type: 'load' }, staged: StagedParts | undefined): SqlReply | Unfinished<SqlReply> {
    const { writer, hash, mayReplace } = command
    const writers = this.#member.use((state) => state.writers)
    if (writers.isLocked) return writers.join(writer, false)
    writers.leave(writer)
    if (staged?.client !== writer.client || staged.hash !== hash) return 'lost'
    if (!mayReplace && this.#read((db) => db.prepare(USER_TABLES).get()) !== undefined)
      return { results: [], failure: { code: RESULT_CODES.ERROR, message: 'the database has tables', statement: null } }
    return inSteps(this.#replace(writer, staged))
  }

  /** Only a member that has restarted or fetched its state since the first part has more than one step. Reads see the old database until the last. */
  *#replace(writer: Writer, staged: StagedParts): Generator<void, SqlReply, void> {
    while (this.#assembleNext(staged)) yield
    // A failed query may have made the member apply its earlier commands again meanwhile.
    this.#member.use(({ writers }) => writers.leave(writer))
    const error = this.#member.replaceFile(() => this.#runner.use((files) => files.adoptAssembly()))
    this.refresh()
    return error === undefined ? 'done' : { results: [], failure: failureOf(error, null) }
  }

  /** Returns false if the assembly has all parts already. */
  #assembleNext({ client, count }: StagedParts): boolean {
    const assembly = this.#runner.use((files) => files.assembly ?? files.createAssembly(client))
    if (assembly.parts.count >= count) return false
    this.#read((db) => assembly.addNext(db))
    return true
  }

  #read<Result>(work: (db: DatabaseSync) => Result): Result {
    return this.#runner.use((files) => files.current.connection.readOwn(work))
  }

  #write(context: ApplyContext, schemaChange: string | undefined, work: (db: DatabaseSync) => void): Error | undefined {
    return this.#member.use(({ connection }) => connection.writeOwn({ table: STAGED_TABLE, schemaChange, work }, context))
  }
}
