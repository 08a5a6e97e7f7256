/** The commands and queries of `openSql`. `tuples.ts` gives them the form in which they are sent and stored. */
import { MosaikError } from '@mosaik/core'

/** SQLite's limit for one statement. */
export const MAX_PARAMETERS = 32_766
/** Time after which a member answers a `wait` at the latest, ms. */
export const POLL_MS = 500
/** Asks for the `places` on all nodes. A member of 0.10 returns none. */
export const EVERY_PEER = ''

export type Parameter = null | boolean | number | bigint | string | Uint8Array
export type Arguments = readonly Parameter[] | Readonly<Record<string, Parameter>>
/** The caller fixes the time and the seed, so that a trial and the commit store the same values. */
export type Statement = { readonly sql: string; readonly args: Arguments; readonly now: number; readonly seed: string }
/** Names a write or a transaction. `client` begins with the peer id of its node. */
export type Writer = { readonly client: string; readonly number: number }
/** A writer in the queue, how often it has reported that it is alive, and how often that it has worked. */
export type Progress = { readonly writer: Writer; readonly beats: number; readonly worked: number }
/** A place in the writers' queue. `worked` counts the `beats` that followed a statement. */
export type QueuePlace = { readonly writer: Writer; beats: number; worked: number; readonly isTransaction: boolean }
export type PastMigration = { readonly index: number; readonly fingerprint: string }
export type StoredWriters = { readonly places: readonly QueuePlace[]; readonly migrations: readonly PastMigration[] }

/** A whole number is an INTEGER, because a bigint is slow to encode. So a REAL without a fraction is wrapped in a list. Cells are too many to decode. */
export type ResultCell = null | number | bigint | string | Uint8Array | readonly [real: number]
export const wholeReal = (real: number): ResultCell => [real]
export const realOf = (cell: readonly [real: number]): number => cell[0]
export interface StatementResult {
  readonly columns: readonly string[]
  readonly types: readonly string[]
  readonly rows: ResultCell[][]
  readonly changes: number
  readonly rowid: number | bigint | null
}
/** `code` is SQLite's extended code. `statement` is the position of the failed one, or null if no single statement has failed. */
export type SqlFailure = { readonly code: number; readonly message: string; readonly statement: number | null }

export interface Outcome {
  readonly results: readonly StatementResult[]
  readonly failure?: SqlFailure
  /** Log index at which a migration has run. */
  readonly migratedAt?: number
  /** Number of transactions that a failed `commits` has stored. The `failure` is that of the next one. */
  readonly stored?: number
}

/** A message of one of these types, with its further fields. */
type Message<Type, Fields> = Type extends string ? Readonly<{ type: Type } & Fields> : never

export type WriteCommand =
  | Message<'write' | 'script' | 'commit', { writer: Writer; statements: readonly Statement[]; since?: undefined }>
  | Message<'migrate', { writer: Writer; statements: readonly Statement[]; since: number | null }>
/** The commands of a restore, from level 6 on. */
export type RestoreCommand =
  | Message<'stage', { writer: Writer; number: number; bytes: Uint8Array }>
  | Message<'discard', { writer: Writer }>
  | Message<'load', { writer: Writer; hash: string; mayReplace: boolean }>
/** The writes of several transactions, in their order. */
export type TransactionWrites = readonly (readonly Statement[])[]
/** Stores the transactions of a shared turn, from level 7 on. The `heir` then heads the queue in place of the `writer`. */
export type CommitsCommand = Message<'commits', { writer: Writer; transactions: TransactionWrites; heir: Writer | null }>
export type SqlCommand =
  | WriteCommand
  | RestoreCommand
  | CommitsCommand
  | Message<'begin' | 'leave', { writer: Writer }>
  | Message<'beat', { writer: Writer; hasWorked: boolean }>
  | Message<'evict', { writer: Writer; beats: number }>
/** Builds a command. A writer that has lost its place sends the command again under a new name. */
export type CommandOf = (writer: Writer) => SqlCommand
export type SqlReply = Outcome | 'done' | 'queued' | 'crowded' | 'lost' | 'large' | 'untried' | 'early' | 'busy'

/** `after` is the seed of the transaction's last write. `earlier` has all its writes, unless the member may still have them. */
export type TrialStep = { readonly statements: readonly Statement[]; readonly after: string; readonly earlier: readonly Statement[] | null }
export type TrialQuery = Message<'try' | 'describe', TrialStep & { writer: Writer }>
/** A `try` in a shared turn. `base` is the seed of the last write of the turn's finished transactions, and `before` may have those. */
export type FollowQuery = Message<'follow', TrialStep & { writer: Writer; base: string; before: TransactionWrites | null }>
export type ProbeQuery = Message<'probe' | 'examine', { command: WriteCommand }>
export type SqlQuery =
  | TrialQuery
  | FollowQuery
  | Message<'read' | 'compile' | 'rehearse', { statements: readonly Statement[] }>
  | ProbeQuery
  | Message<'wait' | 'stalled', { writer: Writer }>
  | Message<'places', { peer: string }>

/** `isLimitOld` is true if the failure depends on the limit of a command that is no longer recent. */
export type Rehearsed = 'passed' | { readonly failure: SqlFailure; readonly isLimitOld: boolean }

/** `isShared` is true if the other members would fail too. */
export type Finding = Exclude<Rehearsed, 'passed'> & { readonly isShared: boolean }

export interface SqlAnswers {
  try: Outcome | 'lost' | 'resend'
  /** `blocked` asks the client to store the finished transactions first. */
  follow: Outcome | 'lost' | 'resend' | 'blocked'
  read: Outcome | 'resend'
  /** The results have only columns. `describe` compiles within a trial, and `compile` outside. */
  describe: Outcome | 'lost' | 'resend'
  compile: Outcome | 'resend'
  rehearse: Rehearsed | 'resend'
  probe: Finding | 'passed' | 'resend'
  /** A probe that the member never skips, after the reply `untried`. */
  examine: Finding | 'passed' | 'resend'
  /** `ready` has the numbers of the client's writers that may now write. `stalled` is as below. */
  wait: { readonly ready: readonly number[]; readonly head: Progress; readonly stalled?: number } | 'lost'
  /** The number up to which the client's writers have met a second stall, or 0. */
  stalled: number
  places: readonly Progress[]
}

export function isRestoreCommand(command: SqlCommand): command is RestoreCommand {
  return command.type === 'stage' || command.type === 'discard' || command.type === 'load'
}

/** Returns how many of a command's transactions were stored before one failed, or Infinity if none has failed. */
export function storedCount({ failure, stored = 0 }: Outcome): number {
  return failure === undefined ? Infinity : stored
}

export function malformed(what: 'command' | 'query'): Error {
  return new MosaikError('ERR_INVALID_DATUM', `the ${what} is malformed; run SQL with the methods of the client that openSql() returns`)
}
