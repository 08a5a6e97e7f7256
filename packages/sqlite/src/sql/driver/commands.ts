/** Applies the commands of `openSql`. Those that only change the queue leave the database, and so an open trial, alone. */
import { hash } from 'node:crypto'
import type { ApplyContext } from '@mosaik/raft'
import type { CommandScope } from '../../driver/command-scope.ts'
import type { GuardedConnection } from '../../driver/connection.ts'
import { UntriedWrite } from '../../driver/hidden-runaways.ts'
import { traitsOf } from '../../logic/traits.ts'
import { failureOf, RESULT_CODES } from '../logic/errors.ts'
import { isLarge } from '../logic/reply-size.ts'
import { isUntried } from '../logic/untried-writes.ts'
import { fingerprintOf } from './statements.ts'
import type { Writers } from '../logic/writers.ts'
import type { CommitsCommand, Outcome, RestoreCommand, SqlCommand, SqlReply, Statement, WriteCommand } from '../wire/messages.ts'
import { runMigration } from './migration.ts'
import { runEach, runOne } from './run.ts'
import { isKeyStep } from './translation.ts'

const UNDO = new Error('the command is undone')
const OVERTAKEN = 'another migration has run since this client has read the database; run the migrator again'

export interface SqlState {
  readonly connection: GuardedConnection
  readonly writers: Writers
}

export function applyCommand(state: SqlState, command: Exclude<SqlCommand, RestoreCommand>, context: ApplyContext): SqlReply {
  const { writers, connection } = state
  const { writer } = command
  switch (command.type) {
    case 'begin':
      return writers.join(writer, true)
    case 'beat':
      writers.beat(writer, command.hasWorked)
      return 'done'
    case 'leave':
    case 'evict':
      if (writers.isLockedBy(writer)) connection.endTrial()
      if (command.type === 'evict') writers.evict(writer, command.beats, context.index)
      else writers.leave(writer)
      return 'done'
    case 'commit':
      return writers.isLockedBy(writer) ? applyWrite(state, command, context) : 'lost'
    case 'commits':
      return writers.isLockedBy(writer) ? applyCommits(state, command, context) : 'lost'
    case 'write':
    case 'script':
    case 'migrate':
      return writers.isLocked ? writers.join(writer, false) : applyWrite(state, command, context)
  }
}

/** Runs each transaction as a `commit` of its own. Those after a failed one have read its writes, so they do not run. */
function applyCommits(state: SqlState, { writer, transactions, heir }: CommitsCommand, context: ApplyContext): SqlReply {
  state.connection.endTrial()
  state.writers.leave(writer)
  if (heir !== null) state.writers.putFirst(heir)
  for (const [stored, statements] of transactions.entries()) {
    const reply = applyWrite(state, { type: 'commit', writer, statements }, context)
    if (typeof reply === 'string') return reply
    if (reply.failure !== undefined) return { ...reply, stored }
  }
  return { results: [] }
}

function applyWrite({ connection, writers }: SqlState, command: WriteCommand, context: ApplyContext): SqlReply {
  const { type, writer, statements, since } = command
  writers.leave(writer)
  if (type !== 'migrate') {
    return atomically(connection, command, context, () => {
      if (type !== 'script') connection.markAsTransaction()
      const outcome = runEach(statements, (one, tally) => runOne(connection, one, type === 'write' ? tally : undefined))
      if (type !== 'write' || outcome.failure !== undefined) return { ...outcome, results: [] }
      return isLarge(outcome) ? 'large' : outcome
    })
  }
  const fingerprint = hash('sha256', statements.map(fingerprintOf).join(''))
  const others = writers.migrationsAfter(since ?? Infinity)
  const same = others.find((other) => other.fingerprint === fingerprint)
  if (same !== undefined) return { results: [], migratedAt: same.index }
  if (others.length > 0) return { results: [], failure: { code: RESULT_CODES.BUSY, message: OVERTAKEN, statement: null } }
  const outcome = atomically(connection, command, context, () => runMigration(connection, statements))
  if (outcome === 'untried') return outcome
  if (outcome.failure !== undefined) return { ...outcome, results: [] }
  writers.addMigration({ index: context.index, fingerprint })
  const dropsResults = !traitsOf(context).keepsMigrationResults && isLarge(outcome)
  return { results: dropsResults ? [] : outcome.results, migratedAt: context.index }
}

/** Whether plain SQLite would commit what a failed statement has kept. A failed batch or migration is rolled back there too. */
function wouldKeepRows({ type, statements }: WriteCommand): boolean {
  if (type !== 'write') return type === 'script'
  // A client whose foreign keys are off puts that pragma first.
  return statements.length === 1 || (statements.length === 2 && isKeyStep(statements[0] as Statement))
}

/** Undoes `work` if its reply is a failure or `large`, or if the end of the command fails. */
function atomically<Reply extends Outcome | 'large'>(
  connection: GuardedConnection,
  command: WriteCommand,
  context: ApplyContext,
  work: () => Reply,
): Reply | Outcome | 'untried' {
  let reply: Reply | undefined
  const error = connection.write(() => {
    const scope = connection.statements.scope as CommandScope
    scope.isUntried = scope.traits.stopsUntriedWrites && isUntried(command.statements)
    scope.undoesFailures = scope.traits.refusesKeptRows && wouldKeepRows(command)
    const given: Outcome | 'large' = (reply = work())
    return given === 'large' || given.failure !== undefined ? UNDO : undefined
  }, context)
  if (error instanceof UntriedWrite) return 'untried'
  return error === undefined || error === UNDO ? (reply as Reply) : { results: [], failure: failureOf(error, null) }
}
