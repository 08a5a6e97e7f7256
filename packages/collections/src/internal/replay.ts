/** What `mosaik history` needs to apply and to describe the commands of a database, or of a standalone collection. */
import type { StoreId } from '@mosaik/core'
import { DatabaseMachine } from '../database/machine/machine.ts'
import { COLLECTION_KINDS } from '../kinds/index.ts'
import type { CollectionKind, KindMachine } from '../machine/types.ts'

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
  readonly method: string
}

type Revealed = ReturnType<DatabaseMachine['reveal']>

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
      ? namesInDatabase(machine.reveal(machine.codecs.command.decode(payload)))
      : [{ collection: undefined, method: machine.commands.decode(payload).method }]
  return (payload) => namesOf(payload).filter(({ method }) => !method.startsWith('~'))
}

function namesInDatabase({ collection, method, args }: Revealed): NamedCommand[] {
  if (collection !== undefined) return [{ collection, method }]
  if (method === 'transaction') return (args as Revealed[]).flatMap(namesInDatabase)
  return [{ collection: typeof args[0] === 'string' ? args[0] : undefined, method }]
}
