import { isDeepStrictEqual } from 'node:util'
import { deriveId, isUniqueId, MosaikError, type StoreId, uniqueId } from '@mosaik/core'
import { check, optionNames, type OptionNames, shareValidators } from '@mosaik/core/internal'
import type { GroupKey, JoinOptions } from '@mosaik/raft'
import { type DefinitionParts, groupKeyOf } from '../definition.ts'
import { COLLECTION_KINDS } from '../kinds/index.ts'
import type { OpenOptions } from '../types/collections.ts'
import type { DatabaseOptions } from '../types/database.ts'
import type { CollectionAddress } from './machine/slots.ts'

export const DATABASE: OptionNames = optionNames<DatabaseOptions>('database', {
  consensus: true,
  sync: true,
  secret: true,
  requireTicket: true,
  storage: true,
  preference: true,
  retention: true,
  replicas: true,
  quorum: true,
  existing: true,
  client: true,
})

export function databaseIdOf(name: string): StoreId {
  return deriveId(uniqueId(name), 'database')
}

export function databaseKeyOf(name: string, secret: string | undefined): GroupKey {
  return groupKeyOf(databaseIdOf(name), secret)
}

export function joinOptionsOf(name: string, options: DatabaseOptions): JoinOptions {
  check.guard(options, 'secret')
  check.guard(options, 'requireTicket')
  const { secret, client: _, ...others } = options
  if ((options.sync as JoinOptions['sync'])?.fetchBatchSize !== undefined)
    throw invalid('a database has no sync.fetchBatchSize, because all its members must divide snapshots alike; remove the option')
  if (options.consensus !== 'fast') check.oneOf('consensus.preset', options.consensus?.preset, ['fast'], { default: undefined })
  return {
    ...Object.fromEntries(groupOptionsIn(others)),
    key: databaseKeyOf(name, secret),
    // A database with a secret does not publish its name.
    name: secret === undefined && name,
    storeName: name,
    kind: 'database',
    noun: 'database',
    isDatabase: true,
    resubmit: true,
    timingInId: false,
    inFlightUntil: 'applied',
  }
}

export function assertSameOptions(name: string, first: DatabaseOptions, given: DatabaseOptions | undefined): void {
  const comparable = (options: DatabaseOptions, option: string): unknown =>
    option === 'requireTicket'
      ? [options.requireTicket ?? []].flat().map(({ signature }) => signature)
      : options[option as keyof DatabaseOptions]
  const options = check.options('options', given)
  for (const [option, value] of groupOptionsIn(options)) {
    if (option === 'storage' ? value !== first.storage : !isDeepStrictEqual(comparable(first, option), comparable(options, option)))
      throw invalid(
        `${option} differs from the value with which this node has opened the database ${name}; omit it, or pass the same value`,
      )
  }
  shareValidators([first.requireTicket ?? []].flat(), [options.requireTicket ?? []].flat())
}

/** Returns the address of a definition's collection. Throws if the definition or the handle's options do not fit a database. */
export function addressOfDefinition(
  name: string,
  { kind, options, types }: DefinitionParts,
  open: OpenOptions,
  database: string,
): CollectionAddress {
  checkNameInDatabase(name)
  // The `retention` of a definition concerns entries, and not the log.
  const [option] = [...groupOptionsIn({ ...options, retention: undefined }), ...groupOptionsIn(open)][0] ?? []
  if (option !== undefined)
    throw invalid(
      `the collection ${name} sets ${option}, which applies to a whole database; move it to network.database(${JSON.stringify(database)}, { ${option}: … })`,
    )
  return { name, version: options.version, kind, capacity: COLLECTION_KINDS[kind].addressCapacity?.(name, types, options) }
}

/** Rejects a name of 64 hex digits. For a standalone collection that is an id, but a database needs the collection's name. */
export function checkNameInDatabase(name: string): string {
  if (!isUniqueId(name.toLowerCase())) return name
  throw invalid(`the name ${name} has the form of an id, but a database needs the collection's name; if that is the name, add a prefix`)
}

function groupOptionsIn(options: object): [string, unknown][] {
  return Object.entries(options).filter(([option, value]) => value !== undefined && DATABASE.names.has(option))
}

function invalid(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_OPTION', message)
}
