/** The commands and queries of `openSql`. Commands and replies are a stored format: see docs/protocol/sql.md. */
import { MosaikError } from '@mosaik/core'
import { isNamed } from '../../logic/parameters.ts'

/** SQLite's limit for one statement. */
export const MAX_PARAMETERS = 32_766
/** Time after which a member answers a `wait` at the latest, ms. */
export const POLL_MS = 500
/** Asks for the `places` on all nodes. A member of 0.10 returns none. */
export const EVERY_PEER = ''

export type Parameter = null | boolean | number | bigint | string | Uint8Array
/** The caller fixes the time and the seed, so that a trial and the commit store the same values. */
export type Statement = readonly [sql: string, args: readonly Parameter[] | Readonly<Record<string, Parameter>>, now: number, seed: string]
/** Names a write or a transaction. `client` begins with the peer id of its node. */
export type Writer = readonly [client: string, number: number]
/** A writer in the queue, how often it has reported that it is alive, and how often that it has worked. */
export type Progress = readonly [writer: Writer, beats: number, worked: number]

/** A whole number is an INTEGER, because a bigint is slow to encode. So a REAL without a fraction is wrapped in a list. */
export type ResultCell = null | number | bigint | string | Uint8Array | readonly [real: number]
export type StatementResult = readonly [
  columns: readonly string[],
  types: readonly string[],
  rows: ResultCell[][],
  changes: number,
  rowid: number | bigint | null,
]

export interface Outcome {
  readonly results: readonly StatementResult[]
  /** `statement` is null if no single statement has failed. */
  readonly failure?: readonly [errcode: number, message: string, statement: number | null]
  /** Log index at which a migration has run. */
  readonly migratedAt?: number
}

export type WriteCommand =
  | readonly [type: 'write' | 'script' | 'commit', writer: Writer, statements: readonly Statement[]]
  | readonly [type: 'migrate', writer: Writer, statements: readonly Statement[], since: number | null]
/** The commands of a restore, from level 6 on. */
export type RestoreCommand =
  | readonly [type: 'stage', writer: Writer, number: number, bytes: Uint8Array]
  | readonly [type: 'discard', writer: Writer]
  | readonly [type: 'load', writer: Writer, hash: string, mayReplace: boolean]
export type SqlCommand =
  | WriteCommand
  | RestoreCommand
  | readonly [type: 'begin' | 'leave', writer: Writer]
  | readonly [type: 'beat', writer: Writer, hasWorked: boolean]
  | readonly [type: 'evict', writer: Writer, beats: number]
/** Builds a command. A writer that has lost its place sends the command again under a new name. */
export type CommandOf = (writer: Writer) => SqlCommand
export type SqlReply = Outcome | 'done' | 'queued' | 'crowded' | 'lost' | 'large' | 'early' | 'busy'

/** `after` is the seed of the transaction's last write. `earlier` has all its writes, unless the member may still have them. */
export type TrialQuery = readonly [
  type: 'try' | 'describe',
  writer: Writer,
  statements: readonly Statement[],
  after: string,
  earlier: readonly Statement[] | null,
]
export type SqlQuery =
  | TrialQuery
  | readonly [type: 'read' | 'compile', statements: readonly Statement[]]
  | readonly [type: 'rehearse', statements: readonly Statement[]]
  | readonly [type: 'probe', command: WriteCommand]
  | readonly [type: 'wait', writer: Writer]
  | readonly [type: 'stalled', writer: Writer]
  | readonly [type: 'places', peer: string]

/** `isLimitOld` is true if the failure depends on the limit of a command that is no longer recent. */
export type Rehearsed = 'passed' | { readonly failure: NonNullable<Outcome['failure']>; readonly isLimitOld: boolean }

/** `isShared` is true if the other members would fail too. */
export type Finding = Exclude<Rehearsed, 'passed'> & { readonly isShared: boolean }

export interface SqlAnswers {
  try: Outcome | 'lost' | 'resend'
  read: Outcome | 'resend'
  /** The results have only columns. `describe` compiles within a trial, and `compile` outside. */
  describe: Outcome | 'lost' | 'resend'
  compile: Outcome | 'resend'
  rehearse: Rehearsed | 'resend'
  probe: Finding | 'passed' | 'resend'
  /** `ready` has the numbers of the client's writers that may now write. `stalled` is as below. */
  wait: { readonly ready: readonly number[]; readonly head: Progress; readonly stalled?: number } | 'lost'
  /** The number up to which the client's writers have met a second stall, or 0. */
  stalled: number
  places: readonly Progress[]
}

type Fits = (value: unknown) => boolean
const isCount: Fits = (value) => Number.isSafeInteger(value) && (value as number) >= 0
const isName: Fits = (value) => typeof value === 'string' && value.length <= 128
const isFlag: Fits = (value) => typeof value === 'boolean'
const isSql: Fits = (value) => typeof value === 'string' && !value.includes('\0')
const orNull =
  (fits: Fits): Fits =>
  (value) =>
    value === null || fits(value)
const tupleOf =
  (...parts: Fits[]): Fits =>
  (value) =>
    Array.isArray(value) && value.length === parts.length && parts.every((fits, i) => fits(value[i]))

function isParameter(value: unknown): boolean {
  if (typeof value === 'bigint') return BigInt.asIntN(64, value) === value
  return value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value) || value instanceof Uint8Array
}

function areParameters(value: unknown): boolean {
  const values = isNamed(value) ? Object.values(value) : value
  return Array.isArray(values) && values.length <= MAX_PARAMETERS && values.every(isParameter)
}

const isWriter = tupleOf(isName, isCount)
const isStatement = tupleOf(isSql, areParameters, Number.isSafeInteger, isName)
const areStatements: Fits = (value) => Array.isArray(value) && value.every(isStatement)

const isWrite = tupleOf((type) => type === 'write' || type === 'script', isWriter, areStatements)
const isMigration = tupleOf((type) => type === 'migrate', isWriter, areStatements, orNull(isCount))

const SHAPES = {
  command: new Map<unknown, Fits>([
    ...['write', 'script', 'commit'].map((type) => [type, tupleOf(isName, isWriter, areStatements)] as const),
    ...['begin', 'leave', 'discard'].map((type) => [type, tupleOf(isName, isWriter)] as const),
    ['migrate', isMigration],
    ['beat', tupleOf(isName, isWriter, isFlag)],
    ['stage', tupleOf(isName, isWriter, isCount, (value) => value instanceof Uint8Array)],
    ['load', tupleOf(isName, isWriter, isName, isFlag)],
    ['evict', tupleOf(isName, isWriter, isCount)],
  ]),
  query: new Map<unknown, Fits>([
    ...['try', 'describe'].map((type) => [type, tupleOf(isName, isWriter, areStatements, isName, orNull(areStatements))] as const),
    ...['read', 'compile', 'rehearse'].map((type) => [type, tupleOf(isName, areStatements)] as const),
    ...['wait', 'stalled'].map((type) => [type, tupleOf(isName, isWriter)] as const),
    ['probe', tupleOf(isName, (command) => isWrite(command) || isMigration(command))],
    ['places', tupleOf(isName, isName)],
  ]),
}

/** Returns the error for a malformed command or query. */
export function shapeError(what: 'command' | 'query', value: unknown): Error | undefined {
  if (Array.isArray(value) && SHAPES[what].get(value[0])?.(value) === true) return undefined
  return malformed(what)
}

export function isRestoreCommand(command: SqlCommand): command is RestoreCommand {
  return command[0] === 'stage' || command[0] === 'discard' || command[0] === 'load'
}

export function malformed(what: 'command' | 'query'): Error {
  return new MosaikError('ERR_INVALID_DATUM', `the ${what} is malformed; run SQL with the methods of the client that openSql() returns`)
}
