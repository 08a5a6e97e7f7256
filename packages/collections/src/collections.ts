import {
  check,
  componentLogger,
  createClosing,
  type GroupId,
  type Logger,
  MosaikError,
  optionNames,
  type OptionNames,
  shortId,
  type StoreId,
  warnUnknownOptions,
} from '@mosaik/core'
import type { Group, Groups, JoinOptions, LogStore, Preference } from '@mosaik/raft'
import { type Definition, type CollectionDefinitionParts, partsOf } from './definition.ts'
import { DisplacedLog, type DisplacedSummary } from './driver/displaced-values.ts'
import { ReplicaMetrics } from './driver/metrics.ts'
import { Replica } from './driver/replica.ts'
import type { CollectionKind, CollectionMachine, CollectionCommand, CollectionReply } from './machines/index.ts'
import type { CollectionOptions, Version } from './types/index.ts'

/** How this node takes part, where that is not for the definition to say. */
export interface OpenOptions {
  /** Instead of the definition's. */
  readonly storage?: LogStore
  /**
   * What this node decides in the collection. `normal`, the default of writers: it may vote and lead. `observer`, the default of readers: it
   * never does. `{ reluctant: 3 }`: it votes, and waits three times longer before it leads. Of several handles of a node the most eligible
   * counts. Not part of the id.
   */
  readonly preference?: Preference
  /** How much of the collection's log this node keeps, as in `groups.join`. Not part of the id. */
  readonly retention?: JoinOptions['retention']
  /** Replaces the `quorum` of the definition. */
  readonly quorum?: number
}

/** A collection of this node as it is just now, for people to look at. */
export interface CollectionDescription {
  readonly id: StoreId
  readonly name: string
  readonly kind: CollectionKind
  readonly group: GroupId
  /** Number of entries. */
  readonly size: number
  readonly version: Version
  readonly isOnline: boolean
  /** Missing if no merge has displaced a value since this node opened the collection. */
  readonly displaced?: DisplacedSummary
  /** As the definition was given them. */
  readonly options: CollectionOptions & { readonly capacity?: number }
}

/** The collections of a node. */
export interface Collections extends AsyncDisposable {
  /**
   * A handle for reading: this node follows the collection, and decides on it only where `preference` says so. Returns at once; `when.online` tells when it is current.
   * Throws `ERR_INVALID_OPTION`, and `ERR_CLOSED`.
   */
  reader<R, W>(definition: Definition<R, W>, options?: OpenOptions): R
  /** A handle for reading and writing: this node has a say in the collection, unless it is an `observer`. */
  writer<R, W>(definition: Definition<R, W>, options?: OpenOptions): W
  /** Every collection that this node has open. */
  describe(): readonly CollectionDescription[]
  /** Closes every handle. Idempotent. */
  close(): Promise<void>
}

const OPEN = optionNames<OpenOptions>('collections.writer and collections.reader', {
  storage: true,
  preference: true,
  retention: true,
  quorum: true,
})
const opened = new WeakSet<Groups>()

/**
 * The collections of a node, on top of its groups. Throws `ERR_ALREADY_EXISTS` when the node has collections already. Close it before
 * the groups.
 */
export function createCollections(groups: Groups): Collections {
  if (opened.has(groups)) {
    throw new MosaikError('ERR_ALREADY_EXISTS', 'these groups have collections already; use those, or close them first')
  }
  opened.add(groups)
  return new NodeCollections(groups)
}

type Parts = CollectionDefinitionParts<unknown, unknown, unknown>
type Joined = Group<CollectionCommand, unknown, unknown, CollectionReply>

interface Shared {
  readonly definition: Definition<unknown, unknown>
  readonly options: CollectionOptions
  readonly replica: Replica<unknown>
  /** Of the first handle: they hold for all. */
  readonly types: readonly unknown[]
  handles: number
}

interface Closable {
  close(): Promise<void>
}

class NodeCollections implements Collections {
  readonly #groups: Groups
  readonly #shared = new Map<GroupId, Shared>()
  readonly #handles = new Set<Closable>()
  readonly #closing = createClosing()

  constructor(groups: Groups) {
    this.#groups = groups
  }

  reader<R, W>(definition: Definition<R, W>, options?: OpenOptions): R {
    return this.#open(definition, 'reader', options) as R
  }

  writer<R, W>(definition: Definition<R, W>, options?: OpenOptions): W {
    return this.#open(definition, 'writer', options) as W
  }

  describe(): readonly CollectionDescription[] {
    return [...this.#shared.values()].map(({ definition, options, replica }) => ({
      id: definition.id,
      name: definition.name,
      kind: replica.machine.kind,
      group: replica.group.id,
      size: replica.machine.size,
      version: replica.version,
      isOnline: replica.isOnline,
      ...(replica.displaced !== undefined && { displaced: replica.displaced }),
      options,
    }))
  }

  close(): Promise<void> {
    return this.#closing.run(() => this.#close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(): Promise<void> {
    await Promise.all([...this.#handles].map((handle) => handle.close()))
    opened.delete(this.#groups)
  }

  #open(definition: Definition<unknown, unknown>, role: 'reader' | 'writer', options: OpenOptions | undefined): unknown {
    const parts = partsOf(definition)
    const { id, name } = definition
    const isWriter = role === 'writer'
    const usual: Preference = isWriter ? 'normal' : 'observer'
    if (this.#closing.hasBegun) throw new MosaikError('ERR_CLOSED', 'the collections of this node are closed')
    const { storage = parts.joining.storage, preference = usual, retention, quorum } = check.options('options', options)
    const { logger } = this.#groups.endpoint
    warnUnknownOptions(logger, TYPES, parts.named)
    warnUnknownOptions(logger, DEFINITION, parts.options)
    warnUnknownOptions(logger, OPEN, options)
    const machine = parts.machine({ id })
    const shown = { name: parts.options.secret === undefined && name, kind: machine.kind } // a secret hides the collection
    const local = {
      ...(storage !== undefined && { storage }),
      ...(retention !== undefined && { retention }),
      ...(quorum !== undefined && { quorum }),
    }
    const joining = { ...parts.joining, ...local, ...shown, preference, resubmit: true }
    const group = this.#groups.join({ ...joining, machine })
    const shared = this.#share(parts, group) ?? this.#begin(definition, parts, machine, group)
    shared.handles++
    const release = async (): Promise<void> => {
      this.#handles.delete(handle as Closable)
      if (--shared.handles > 0) return
      if (this.#shared.get(group.id) === shared) this.#shared.delete(group.id)
      await shared.replica.close()
    }
    const readAfterClose = (): void =>
      this.#logger().warn(
        'the collection %s was read after it was closed, and no longer changes; close its network later, or end the loop that reads it (`await using` closes at the end of the block)',
        shared.replica.publicName,
      )
    const handle = parts[role]({ id, name, replica: shared.replica, isWriter, release, readAfterClose })
    this.#handles.add(handle as Closable)
    return handle
  }

  /** The replica of the member that this handle on a group belongs to: then that one is enough. */
  #share({ types }: Parts, group: Joined): Shared | undefined {
    const shared = this.#shared.get(group.id)
    if (shared === undefined || shared.replica.group.position !== group.position) return undefined
    if (types.some((type, i) => type !== shared.types[i])) {
      this.#logger().warn(
        'collection %s: another handle of this node has been opened with other types; those of the first one hold',
        shared.replica.publicName,
      )
    }
    void group.close() // its preference has counted, and stays
    return shared
  }

  #begin(definition: Definition<unknown, unknown>, { types, options }: Parts, machine: CollectionMachine<unknown>, group: Joined): Shared {
    const { clock, metrics, networkId } = this.#groups.endpoint
    const publicName = options.secret === undefined ? definition.name : shortId(group.id)
    const replica = new Replica({
      name: definition.name,
      publicName,
      machine,
      group,
      clock,
      logger: this.#logger(),
      metrics: new ReplicaMetrics({
        metrics,
        network: networkId,
        group: group.id,
        store: definition.id,
        name: publicName,
        kind: machine.kind,
      }),
      displaced: new DisplacedLog(this.#logger(), publicName, options),
    })
    const shared: Shared = { definition, options, replica, types, handles: 0 }
    this.#shared.set(group.id, shared)
    return shared
  }

  #logger(): Logger {
    return componentLogger(this.#groups.endpoint.logger, 'mosaik:collections')
  }
}

/** What is within `sync` and `consensus` is looked at when the group is joined. */
const DEFINITION: OptionNames = optionNames<CollectionOptions & { capacity?: number }>('the definition of a collection', {
  version: true,
  sync: true,
  secret: true,
  requireTicket: true,
  consensus: true,
  storage: true,
  quorum: true,
  capacity: true,
})

/** The second argument of `defineMap` and `definePriorityQueue`, in which options are easily put by mistake. */
const TYPES: OptionNames = optionNames<{ priority?: unknown; key?: unknown; value?: unknown }>(
  'an object of types',
  { priority: true, key: true, value: true },
  Object.fromEntries(Array.from(DEFINITION.names.keys(), (name) => [name, `it in the third argument: (name, {}, { ${name}: … })`])),
)
