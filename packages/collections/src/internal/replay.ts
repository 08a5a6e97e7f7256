/** What `mosaik history` needs to apply and to describe the commands of a database, or of a standalone collection. */
import type { StoreId } from '@mosaik/core'
import { type DatabaseCommand, transactionParts } from '../database/machine/commands.ts'
import { DatabaseMachine } from '../database/machine/machine.ts'
import { COLLECTION_KINDS } from '../kinds/index.ts'
import type { KeyWrite } from '../kinds/map/machine/arguments.ts'
import { BATCHER } from '../kinds/map/machine/commands.ts'
import type { CollectionCommand, CollectionKind, KindMachine } from '../machine/types.ts'

interface Replayed {
  /** `database`, or the kind of a standalone collection. */
  readonly kind: string
  readonly id: StoreId
  readonly capacity?: number | undefined
}

/** A command without its arguments. */
export interface NamedCommand {
  /** Undefined for a standalone collection. */
  readonly collection: string | undefined
  /** Such as `clear`, `delete` or `delete (removeMany)`. */
  readonly method: string
}

const REMOVALS = new Set(['remove', 'removeMany', 'removeRange'])
const STORES = new Set(['insert', 'extend', 'compareExchange'])
/** The commands of a Map whose method has another name. */
const CALLED_AS = new Map([
  ['insertWith', 'insert'],
  ['extendWith', 'extend'],
  ['compareExchangeWith', 'compareExchange'],
  ['removeInterval', 'removeRange'],
])

/** Returns a state machine without the application's schemas and codecs, as a replica without an application has it. */
export function replayMachine({ kind, id, capacity }: Replayed): DatabaseMachine | KindMachine<unknown> {
  if (kind === 'database') return new DatabaseMachine()
  return COLLECTION_KINDS[kind as CollectionKind].machine({ id, capacity }, undefined as never)
}

/** Returns a function that names the writes in a stored command. It leaves out housekeeping, whose methods begin with `~`. */
export function commandNamer(replayed: Replayed): (payload: Uint8Array) => NamedCommand[] {
  const machine = replayMachine(replayed)
  const namesOf = (payload: Uint8Array): NamedCommand[] =>
    machine instanceof DatabaseMachine
      ? namesInDatabase(machine.codecs.command.decode(payload))
      : methodsIn(replayed.kind, machine.commands.decode(payload)).map((method) => ({ collection: undefined, method }))
  return (payload) => namesOf(payload).filter(({ method }) => !method.startsWith('~'))
}

function namesInDatabase(command: DatabaseCommand): NamedCommand[] {
  const { to, method, args } = command
  if (to !== undefined) return methodsIn(to.kind, command).map((each) => ({ collection: to.name, method: each }))
  return transactionParts(command)?.flatMap(namesInDatabase) ?? [{ collection: typeof args[0] === 'string' ? args[0] : undefined, method }]
}

/** Names a collection's command as the API does. So that one word finds them all, each removal of given entries begins with `delete`. */
function methodsIn(kind: string, { method, args }: CollectionCommand): string[] {
  if (kind !== 'map') return [REMOVALS.has(method) ? `delete (${method})` : method]
  if (method === 'transaction') return methodsInTransaction(args[1] as readonly KeyWrite<unknown>[], args[2] as string)
  const called = CALLED_AS.get(method) ?? method
  if (REMOVALS.has(called) || (called === 'compareExchange' && args[2] === undefined)) return [`delete (${called})`]
  return [STORES.has(called) ? `set (${called})` : called]
}

/** A Map's `transaction` also carries the calls of `set` and `delete`. If its `node` begins with `~`, Mosaik has sent it by itself. */
function methodsInTransaction(writes: readonly KeyWrite<unknown>[], node: string): string[] {
  if (node.startsWith('~')) return []
  const methods = new Set(writes.map(({ value }) => (value === undefined ? 'delete' : 'set')))
  return Array.from(methods, (method) => (node === BATCHER ? method : `${method} (transaction)`))
}
