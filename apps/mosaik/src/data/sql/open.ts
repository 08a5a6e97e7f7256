import { groupKey, type Logger, MosaikError } from '@mosaik/node'
import type { SqlClient } from '@mosaik/sqlite'
import { type NetworkClient, refreshMembers } from '../../connect.ts'
import { invalidOption } from '../../errors.ts'
import { CONFLICT_STEPS, describeSide } from '../../monitor/advice.ts'
import type { GroupState } from '../../monitor/index.ts'
import { quoted, sanitize } from '../../terminal/text.ts'

const GIVE_KEY = 'pass --group-secret with the text that its members pass to groupKey()'
const READ_BACKUP =
  'A group with its own sqliteMachine takes no SQL from outside: run "mosaik backup copy.db --only NAME --group-secret …", and read that file with sqlite3'

/** Becomes a client of a group, if it is one of `openSql` that has this key. */
export async function openWithKey(client: NetworkClient, { id, name = 'sql' }: GroupState, secret: string): Promise<SqlClient | undefined> {
  const { openSql } = await import('@mosaik/sqlite') // the other commands also run where `node:sqlite` does not
  const requireTicket = client.setup?.module.options?.(name)?.requireTicket ?? []
  const database = openSql(client.network, { key: groupKey(secret), name, requireTicket, copy: false, intMode: 'bigint' })
  if (database.group.id === id) return database
  await database.group.close()
  return undefined
}

/** Becomes a client of the running database of `openSql` that has this key. Its integers are bigints. */
export async function openRunningSql(
  client: NetworkClient,
  secret: string | undefined,
  { signal, logger }: { readonly signal: AbortSignal; readonly logger: Logger },
): Promise<SqlClient> {
  if (secret === undefined) throw invalidOption(`the database needs its key; ${GIVE_KEY}. ${READ_BACKUP}`)
  const groups = (await refreshMembers(client, signal)).groups.filter(({ kind }) => kind === 'group')
  for (const state of groups) {
    const { id, health, leader, conflict } = state
    const database = await openWithKey(client, state, secret)
    if (database === undefined) continue
    if (conflict !== undefined)
      logger.warn(
        'the database is in conflict, and this command uses only a side that serves: %s. Another side may have the current data; follow %s',
        sanitize(conflict.map(describeSide).join('; ')),
        CONFLICT_STEPS,
      )
    const isServed = health === 'failed' ? leader !== undefined : health !== 'stopped' || state.isStalled === true
    if (isServed) return database
    await database.group.close()
    throw new MosaikError('ERR_OFFLINE', `the database has no majority of its voters; run "mosaik group ${id.slice(0, 10)}" for details`)
  }
  if (groups.length === 0) throw new MosaikError('ERR_NOT_FOUND', 'no node has a database of openSql; start the program first')
  const names = groups.map(({ id, name }) => quoted(name ?? id.slice(0, 10))).join(', ')
  throw new MosaikError(
    'ERR_NOT_FOUND',
    `no database of openSql has this key among the groups ${names}; ${GIVE_KEY}, and --setup if they require tickets. ${READ_BACKUP}`,
  )
}
