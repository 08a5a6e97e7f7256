import { type Endpoint, MosaikError } from '@mosaik/core'
import { allPending, check, createClosing, optionNames, type OptionNames, warnUnknownOptions, withoutContext } from '@mosaik/core/internal'
import { type DefinitionParts, ownPartsOf } from '../definition.ts'
import { COLLECTION_KINDS } from '../kinds/index.ts'
import type { KindMachine } from '../machine/types.ts'
import { replicaLoggerOf } from './local-copy.ts'
import { CollectionHandle, type HandleContext, WORK_LOOP_CLOSE_MS } from './handle.ts'
import type { CollectionDescription, Collections, OpenOptions } from '../types/collections.ts'
import type { Definition } from '../types/definition.ts'
import type { CollectionOptions } from '../types/index.ts'

const OPEN = optionNames<HandleOptions>('collections.writer and collections.reader', {
  storage: true,
  preference: true,
  retention: true,
  replicas: true,
  quorum: true,
  existing: true,
  leaseTimeout: true,
  copy: true,
})

export type HandleOptions = OpenOptions & { readonly copy?: boolean }

type Closable = CollectionHandle<never, never, never>

/** One handle's claim on a replica. */
export interface Attachment extends Pick<HandleContext<unknown>, 'replica' | 'release'> {
  /** The schemas or codecs with which the first handle was opened. Later handles of the collection use them too. */
  readonly types: readonly unknown[]
}

/** Opens and closes the handles of a node's standalone collections, or of one database. */
export abstract class OpenHandles implements Collections {
  /** The databases that close with these handles. */
  protected readonly dependents: Set<OpenHandles> = new Set()
  readonly #endpoint: Endpoint
  readonly #closedText: string
  readonly #handles = new Set<Closable>()
  readonly #closing = createClosing()
  /** Monotonic time until which handlers may run. Undefined until the node or its collections begin to close. */
  #drainBy: number | undefined
  #isDraining = false
  /** True once no handler can need another handle. */
  #isFinished = false

  constructor(endpoint: Endpoint, closedText: string) {
    this.#endpoint = endpoint
    this.#closedText = closedText
  }

  get endpoint(): Endpoint {
    return this.#endpoint
  }

  abstract describe(): readonly CollectionDescription[]

  protected abstract attach(
    definition: Definition<unknown, unknown>,
    parts: DefinitionParts,
    isWriter: boolean,
    options: HandleOptions,
  ): Attachment

  /** Called when all handles have closed. */
  protected abstract end(): Promise<void> | void

  // The types of the handles depend on the option `copy`, which only `Database` declares.
  reader(definition: Definition<unknown, unknown>, options?: HandleOptions): never {
    return withoutContext(() => this.#open(definition, 'reader', options)) as never
  }

  writer(definition: Definition<unknown, unknown>, options?: HandleOptions): never {
    return withoutContext(() => this.#open(definition, 'writer', options)) as never
  }

  windDown(timeout: number): void {
    this.#drainBy = this.#endpoint.clock.monotonic() + timeout
    for (const handle of [...this.#handles]) CollectionHandle.windDown(handle, timeout)
    for (const dependent of this.dependents) dependent.windDown(timeout)
  }

  drain(timeout: number): Promise<void> | undefined {
    this.#drainBy = this.#endpoint.clock.monotonic() + timeout
    this.#isDraining = true
    return allPending([
      ...[...this.#handles].map((handle) => CollectionHandle.drain(handle, timeout)),
      ...[...this.dependents].map((each) => each.drain(timeout)),
    ])
  }

  finish(timeout: number): Promise<void> | undefined {
    const endLeases = (): Promise<void> | undefined => {
      this.#isFinished = true
      return allPending([
        ...[...this.#handles].map((handle) => CollectionHandle.finish(handle)),
        ...[...this.dependents].map((each) => each.finish(0)),
      ])
    }
    return (this.#isDraining ? undefined : this.drain(timeout))?.then(endLeases) ?? endLeases()
  }

  close(): Promise<void> {
    return this.#closing.run(() => this.#close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  protected get isFinished(): boolean {
    return this.#isFinished
  }

  protected assertOpen(): void {
    if (this.#isFinished) throw new MosaikError('ERR_CLOSED', this.#closedText)
  }

  protected adopt(dependent: OpenHandles): void {
    this.dependents.add(dependent)
    if (this.#drainBy !== undefined) dependent.windDown(this.#drainTimeout())
  }

  async #close(): Promise<void> {
    // The handlers of one collection may use any other, so all of them end before the first handle closes.
    const drained = this.#isFinished ? undefined : this.drain(this.#drainTimeout())
    if (drained !== undefined) await drained
    this.#isFinished = true
    await Promise.all([...this.#handles, ...this.dependents].map((each) => each.close()))
    return this.end()
  }

  #open(definition: Definition<unknown, unknown>, role: 'reader' | 'writer', options: HandleOptions | undefined): unknown {
    const parts = ownPartsOf(definition)
    const { id, name } = definition
    const isWriter = role === 'writer'
    this.assertOpen()
    const given = check.options('options', options)
    const { logger } = this.#endpoint
    const kind = COLLECTION_KINDS[parts.kind]
    if (kind.types !== 'single') warnUnknownOptions(logger, withNames(TYPES, kind.types), parts.given as object | undefined)
    warnUnknownOptions(logger, withNames(DEFINITION, kind.optionNames), parts.options)
    warnUnknownOptions(logger, OPEN, options)
    const max = kind.maxLeaseTimeout ?? '1h'
    const leaseTimeout = Math.ceil(check.duration<'6s'>('leaseTimeout', given.leaseTimeout, { min: '1s', max, default: '6s' }))
    const hasCopy = check.boolean('copy', given.copy, { default: true })
    if (!hasCopy && kind.remote === undefined)
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        `the ${parts.kind} ${name} needs a copy; only a Map, a WorkQueue and a Topic take copy: false`,
      )
    const { types, ...attachment } = this.attach(definition, parts, isWriter, given)
    const warn = (text: string): void => replicaLoggerOf(this.#endpoint).warn(text, attachment.replica.publicName)
    if (parts.types.some((type, i) => type !== types[i]))
      warn('collection %s: another handle on this node was opened with different types; the types of the first handle apply')
    const handle = (isWriter ? parts.writer : kind.reader)({
      ...attachment,
      id,
      name,
      isWriter,
      hasCopy,
      leaseTimeout,
      release: () => {
        this.#handles.delete(handle)
        return attachment.release()
      },
      readAfterClose: () =>
        warn(
          'the collection %s was read after it was closed, and may no longer change; close its network later, or end the loop that reads it (`await using` closes at the end of the block)',
        ),
      drainTimeout: () => this.#drainTimeout(),
    }) as Closable
    this.#handles.add(handle)
    if (this.#drainBy !== undefined) CollectionHandle.windDown(handle, 0)
    return handle
  }

  #drainTimeout(): number {
    return this.#drainBy === undefined ? WORK_LOOP_CLOSE_MS : Math.max(0, this.#drainBy - this.#endpoint.clock.monotonic())
  }
}

/** Returns the fields of a collection's description that its state machine knows. */
export function describeMachine(
  machine: KindMachine<unknown>,
): Pick<CollectionDescription, 'kind' | 'size' | 'bytes' | 'writes' | 'details'> {
  const { kind, size, bytes, writes, state } = machine
  const { details } = COLLECTION_KINDS[kind]
  return { kind, size, bytes, writes, ...(details && { details: (limit: number) => details(state, limit) }) }
}

/** The option names of a definition. Names inside `sync` and `consensus` are checked when the group is joined. */
const DEFINITION: OptionNames = optionNames<CollectionOptions & { capacity?: number }>('the definition of a collection', {
  version: true,
  sync: true,
  secret: true,
  requireTicket: true,
  consensus: true,
  storage: true,
  replicas: true,
  quorum: true,
  existing: true,
  capacity: true,
})

/**
 * The second argument of a function such as `defineMap` holds the types, whose names depend on the kind.
 * Callers often put an option there by mistake. They then get a warning that tells them to move the option
 * to the third argument.
 */
const TYPES: OptionNames = optionNames<object>(
  'an object of types',
  {},
  Object.fromEntries(
    [...DEFINITION.names.keys(), 'maxEntries', 'maxBytes'].map((name) => [name, `it in the third argument: (name, {}, { ${name}: … })`]),
  ),
)

/** Returns `common` with the names that only one kind has. */
function withNames(common: OptionNames, own: readonly string[]): OptionNames {
  return own.length === 0 ? common : { ...common, names: new Map([...common.names, ...own.map((name) => [name, undefined] as const)]) }
}
