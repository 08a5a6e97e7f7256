import { Argument, Option, type ProgramCommand } from '@mosaik/cli'
import { readKeyOfStore, storeIdOf } from '@mosaik/collections/internal'
import { groupKey, readKeyOf } from '@mosaik/node'
import { invalidOption } from '../errors.ts'
import { createScreen } from '../terminal/screen.ts'

interface ReadKeyFlags {
  readonly name?: string
  readonly collectionSecret?: string
  readonly groupSecret?: string
  readonly standalone?: boolean
  readonly collectionVersion?: string
}

export const readKey: ProgramCommand<ReadKeyFlags> = {
  name: 'read-key',
  description: 'Prints the key that can only read a database, SQLite or another group. It needs no network.',
  json: 'values',
  operands: [new Argument('[name]', 'name of the database of collections; omit it for SQLite or another group')],
  flags: [
    new Option('--collection-secret <text>', 'the secret of that database; safer as an environment variable'),
    new Option('--group-secret <text>', 'the text that the members pass to groupKey(); safer as an environment variable'),
    new Option('--standalone', 'the name is that of a standalone collection, whose read key can only back it up'),
    new Option('--collection-version <number>', 'with --standalone, the version in the definition of the collection'),
  ],
  hasResult: () => true,
  async main({ options, output }) {
    const key = keyOf(options)
    output.value({ readKey: key })
    createScreen(output, options).line(key)
  },
}

function keyOf({ name, collectionSecret, groupSecret, standalone, collectionVersion }: ReadKeyFlags): string {
  if (collectionVersion !== undefined && (standalone !== true || !/^\d{1,15}$/.test(collectionVersion)))
    throw invalidOption("--collection-version takes a whole number and needs --standalone; a database's read key covers all versions")
  if (name === undefined) {
    if (groupSecret !== undefined && standalone !== true) return readKeyOf(groupKey(groupSecret))
    throw invalidOption(
      'for SQLite or another group, set MOSAIK_CLI_GROUP_SECRET; for a database, pass its name and set MOSAIK_CLI_COLLECTION_SECRET',
    )
  }
  if (collectionSecret === undefined)
    throw invalidOption(
      'a name needs its secret in MOSAIK_CLI_COLLECTION_SECRET or --collection-secret; for SQLite or another group, leave out the name. Without a secret there is no read key, because every node of the network can write',
    )
  if (standalone !== true) return readKeyOf(name, collectionSecret)
  return readKeyOfStore(storeIdOf(name, collectionVersion === undefined ? undefined : Number(collectionVersion)), collectionSecret)
}
