import { check, deriveId, MosaikError, uniqueId } from '@mosaik/core'
import type { Duration, StoreId } from '@mosaik/core'
import { MOSAIK_VERSION } from '@mosaik/core/internal'
import { groupKey } from '@mosaik/raft'
import type { GroupKey, JoinOptions, ReplicaOptions } from '@mosaik/raft'
import type { CollectionReplica } from './host/replica.ts'
import type { HandleContext } from './host/handle.ts'
import type { CollectionKind, KindMachine, MachineOptions } from './machine/types.ts'
import type { Definition } from './types/definition.ts'
import type { CollectionOptions } from './types/index.ts'

/**
 * The hidden property in which a definition keeps its factories and options. It is a registered symbol, so all copies
 * of this package in a process share it.
 */
const PARTS: unique symbol = Symbol.for('mosaik.collection') as never
const MAX_NAME = 1_024
/** Identifies this evaluation of the package. */
export const THIS_COPY: { readonly release: string } = { release: MOSAIK_VERSION }

/** Creates the state machine and the handles of one kind of collection. */
export interface KindFactory<State, Reader, Writer> {
  /**
   * The schemas or codecs of the collection's priority, key and value. Only the parts that this kind has are listed.
   */
  readonly types: readonly unknown[]
  /**
   * The `{ priority, key, value }` argument that the caller passed to define a Map or PriorityQueue. It is kept to
   * detect options that the caller put there by mistake.
   */
  readonly named?: object | undefined
  /** Names of the definition's options that only this kind has. */
  readonly optionNames?: readonly string[]
  /** The names allowed in `named`. Default: `priority`, `key` and `value`. */
  readonly typeNames?: readonly string[]
  /** The highest `leaseTimeout` that a handle may have. Default 1 h. */
  readonly maxLeaseTimeout?: Duration
  /** Starts the kind's work for one replica, such as its metrics. The work must end when `replica.signal` aborts. */
  driver?(replica: CollectionReplica<State>): void
  machine(options: MachineOptions): KindMachine<State>
  reader(context: HandleContext<State>): Reader
  writer(context: HandleContext<State>): Writer
}

/** The factories and options of a definition. */
export interface CollectionDefinitionParts<State, Reader, Writer> extends KindFactory<State, Reader, Writer> {
  readonly kind: CollectionKind
  /** Missing before release 0.6. */
  readonly copy?: typeof THIS_COPY
  /** The options as the caller passed them. */
  readonly options: CollectionOptions
  readonly joining: Pick<JoinOptions, keyof ReplicaOptions | 'consensus' | 'requireTicket' | 'storage' | 'sync'> & {
    readonly key: GroupKey
  }
}

/**
 * Creates a collection's definition. Its id is `uniqueId(name)` or, with a version,
 * `deriveId(uniqueId(name), 'v' + version)`. Throws `ERR_INVALID_OPTION` for an invalid argument. The options for the
 * collection's Raft group are not validated until the collection is opened.
 */
export function define<State, Reader, Writer>(
  name: string,
  options: CollectionOptions | undefined,
  kind: KindFactory<State, Reader, Writer>,
): Definition<Reader, Writer> {
  checkName(name)
  const checked = check.options('options', options)
  check.guard(checked, 'secret')
  check.guard(checked, 'requireTicket')
  for (const guard of ['secret', 'requireTicket']) if (Object.hasOwn(kind.named ?? {}, guard)) throw misplaced(guard)
  const { version: given, secret, consensus, requireTicket, storage, sync } = checked
  const version = check.integer('version', given, { min: 0, default: undefined })
  const id = storeIdOf(name, version)
  const parts: CollectionDefinitionParts<State, Reader, Writer> = {
    ...kind,
    kind: kind.machine({ id }).kind, // this throwaway machine makes invalid types throw now and not at first use
    copy: THIS_COPY,
    options: checked,
    joining: {
      key: groupKeyOf(id, secret),
      ...(consensus !== undefined && { consensus }),
      ...replicaOptionsOf(checked),
      ...(requireTicket !== undefined && { requireTicket }),
      ...(storage !== undefined && { storage }),
      ...(sync !== undefined && { sync }),
    },
  }
  const definition: Definition<Reader, Writer> = { id, name }
  Object.defineProperty(definition, PARTS, { value: parts })
  return Object.freeze(definition)
}

export function checkName(name: string): string {
  return check.text<string>('name', name, { max: MAX_NAME })
}

export function storeIdOf(name: string, version: number | undefined): StoreId {
  return version === undefined ? uniqueId(name) : deriveId(uniqueId(name), `v${version}`)
}

/** Returns the factories and options of a definition. Throws `ERR_INVALID_OPTION` if `define` did not create it. */
export function partsOf<Reader, Writer>(definition: Definition<Reader, Writer>): CollectionDefinitionParts<unknown, Reader, Writer> {
  const parts = (definition as { [PARTS]?: CollectionDefinitionParts<unknown, Reader, Writer> } | null | undefined)?.[PARTS]
  if (parts === undefined)
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      'the argument is not a collection definition; create one with defineMap(name) or another define function',
    )
  return parts
}

/**
 * Returns the error for a `secret` or `requireTicket` option that was passed in the wrong place: in the second argument
 * of a function such as `defineMap`. That argument is for the collection's types, and options belong in the third.
 *
 * Other misplaced options are ignored with a warning. These two cause an error, because ignoring them would leave the
 * collection unprotected.
 */
function misplaced(guard: string): MosaikError {
  return new MosaikError(
    'ERR_INVALID_OPTION',
    `${guard} is an option, but was passed among the collection's types; give options as the third argument: (name, {}, { ${guard}: … })`,
  )
}

/**
 * Derives the key of the collection's Raft group from the collection's id and secret.
 *
 * The id is included so that two collections with the same secret get different keys. Otherwise their groups would have
 * the same key but different group ids, which nodes report as a configuration mismatch.
 */
export function groupKeyOf(id: StoreId, secret: string | undefined): GroupKey {
  if (secret === undefined) return groupKey(deriveId(id, 'collection'))
  if (typeof secret === 'string' && secret.length > 0) return groupKey(deriveId(uniqueId(secret), id))
  throw new MosaikError('ERR_INVALID_OPTION', 'secret must be a non-empty string') // the error must not include the secret
}

/** Returns the {@link ReplicaOptions} that are given. */
export function replicaOptionsOf({ replicas, quorum, existing }: ReplicaOptions = {}): ReplicaOptions {
  return {
    ...(replicas !== undefined && { replicas }),
    ...(quorum !== undefined && { quorum }),
    ...(existing !== undefined && { existing }),
  }
}
