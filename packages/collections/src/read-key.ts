import { MosaikError, type StoreId } from '@mosaik/core'
import type { GroupKey } from '@mosaik/raft'
import { readKeyText } from '@mosaik/raft/internal'
import { databaseIdOf } from './database/options.ts'
import { checkName, groupKeyOf } from './definition.ts'

/**
 * Returns the *read key* of SQLite or another group. A client that passes this text to `groupKey` can read the group and
 * back it up, but the replicas refuse its writes. The group's key cannot be computed from it.
 */
export function readKeyOf(key: GroupKey): string
/**
 * Returns the *read key* of the database with this name and secret. A client passes it as the database's `secret`.
 * Throws `ERR_INVALID_OPTION` without a secret, because every node of the network can write to such a database.
 */
export function readKeyOf(database: string, secret: string): string
export function readKeyOf(of: GroupKey | string, secret?: string): string {
  return typeof of === 'string' ? readKeyOfStore(databaseIdOf(checkName(of)), secret) : readKeyText(of)
}

/** Returns the read key of the database or standalone collection with this id. */
export function readKeyOfStore(id: StoreId, secret: string | undefined): string {
  if (secret !== undefined) return readKeyText(groupKeyOf(id, secret), id.slice(0, 8))
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    "a read key needs the database's secret; call readKeyOf(name, secret), or readKeyOf(groupKey(secret)) for SQLite or another group. Every node of the network can write to a database without a secret",
  )
}
