import { inSteps } from '@mosaik/core/internal'
import type { KeyInterval } from '../logic/key-range.ts'
import { keyText } from '../../../logic/keys/key-text.ts'
import {
  type Argument,
  checkedArgument,
  countArgument,
  many,
  one,
  optionalOne,
  textArgument,
  tuples,
} from '../../../logic/values/argument.ts'
import { appliesCodec } from '../../../logic/values/element.ts'
import { expectedOrNone, keyToExchange } from '../../../logic/values/lookup.ts'
import { isSameStored, type Stored, StoredBytes, type StoredElement, storedSizeOf } from '../../../logic/values/stored.ts'
import {
  type Arguments,
  command,
  CUSTOM_WRITE,
  HOUSEKEEPING,
  type Method,
  type CommandRole,
  type Table,
  type Traits,
  WRITE,
} from '../../../machine/command.ts'
import type { CollectionCommand, PreparedPart } from '../../../machine/types.ts'
import {
  addendArgument,
  valueDigestOf,
  endingArgument,
  intervalArgument,
  type KeyRead,
  type KeyWrite,
  leasesArgument,
  readsArgument,
  writesArgument,
} from './arguments.ts'
import { type EntryEnding, type MapEntries, NEVER, incremented } from './entries.ts'

/**
 * The `node` argument of a transaction that writes nothing, and only lists keys that one side had removed before a merge (see
 * `driver/revivals.ts`). The `node` of every transaction that Mosaik sends by itself begins with `~`.
 */
export const ANNOUNCER = '~removed'

/** The `node` argument of a transaction that carries calls of `set` and `delete`, and has no reads. See `WriteBatches`. */
export const BATCHER = 'set'

/** A command of a Map. */
export interface MapMethod<A = readonly unknown[]> extends Method<A> {
  /**
   * The keys whose values the command may change: its `first` argument, or `many`. With `none`, `StarvationGuard` never
   * holds the command back for a transaction.
   */
  readonly key: 'first' | 'many' | 'none'
}

export interface MapCommands<K, V> {
  insert: [K, V]
  insertWith: [K, V, EntryEnding]
  extend: [readonly (readonly [K, V])[]]
  extendWith: [...this['extend'], EntryEnding]
  compareExchange: [key: K, expected: V | undefined, next: V | undefined]
  compareExchangeWith: [...this['compareExchange'], EntryEnding]
  increment: [key: K, by: number, EntryEnding]
  remove: [K]
  removeMany: [readonly K[]]
  removeInterval: [KeyInterval]
  clear: []
  expire: [key: K, ttl: number]
  /** `MapDraft` and `WriteBatches` build these arguments. */
  transaction: unknown[]
}

type Pairs<K, V> = readonly (readonly [K, Stored<V>])[]

/** A write that `changes()` reports as one `insert` or `remove` for each key that it changes. */
const PER_KEY: CommandRole = CUSTOM_WRITE

/** Declares the commands of a Map. docs/protocol/map.md describes them. */
export function mapMethods<K, V>(entries: MapEntries<K, V>): Table<MapCommands<K, Stored<V>>> {
  return { ...storingMethods(entries), ...removingMethods(entries), ...conditionalMethods(entries) }
}

/** Returns a function like `command` that also takes the command's `key`. */
function declarerOf<K, V>(entries: MapEntries<K, V>) {
  return <A extends readonly unknown[]>(
    args: Arguments<A>,
    traits: NoInfer<Traits<A>> & Pick<MapMethod, 'key'>,
    apply: NoInfer<(...args: A) => unknown>,
  ): MapMethod<A> => {
    const reporting = traits.role.reports === 'custom' ? (...values: A) => entries.perKey('write', () => apply(...values)) : apply
    return Object.assign(command<A>(args, traits, reporting), { key: traits.key })
  }
}

function storingMethods<K, V>(entries: MapEntries<K, V>) {
  const { key, keyToPut: put, value, stamper } = entries
  const write = declarerOf(entries)
  const text = (k: K): string => keyText(key.dataOf(k))
  const entry = [one('key', put), one('value', value)] as const
  const list = tuples<readonly [K, Stored<V>]>('entries', put, value)
  const expectation = expectedOrNone(value, (at) => value.asRead(entries.tree.get(at()) as Stored<V>))
  const exchange = [keyToExchange(key, () => entries.tree), expectation, optionalOne('next', value)] as const
  const lifetime = endingArgument()
  const sum = [one('key', put), addendArgument(value.typing), lifetime] as const

  const ofEntry = (k: K, v: unknown): boolean => growthOf(entries, text(k), v) > 0
  const ofList = (pairs: Pairs<K, V>): boolean => pairs.reduce((all, [k, v]) => all + growthOf(entries, text(k), v), 0) > 0
  const ofNext = (k: K, _expected: unknown, next: unknown): boolean => ofEntry(k, next)
  const exchanging = { key: 'first', grows: ofNext, removes: (_k: K, _expected: unknown, next: unknown) => next === undefined } as const

  const insert = (k: K, v: Stored<V>, ending: EntryEnding = NEVER): unknown => resultOf(value, entries.put(text(k), v, 'plain', ending))
  const extend = (pairs: Pairs<K, V>, ending: EntryEnding = NEVER): number => {
    const texts = pairs.map(([k]) => text(k))
    for (let i = 0; i < texts.length; i++) entries.put(texts[i] as string, (pairs[i] as readonly [K, Stored<V>])[1], 'plain', ending)
    return pairs.length
  }
  const swap = (k: K, expected: Stored<V> | undefined, next: Stored<V> | undefined, ending: EntryEnding = NEVER): boolean => {
    const at = text(k)
    if (!isSameStored(entries.tree.get(at), expected)) return stamper.refuse()
    if (next === undefined) entries.remove(at)
    else entries.put(at, next, 'conditional', ending)
    return true
  }
  const increment = (k: K, by: number, ending: EntryEnding): number => entries.increment(text(k), by, ending)
  return {
    insert: write(entry, { role: WRITE, level: 0, key: 'first', grows: ofEntry, result: 'stored' }, insert),
    insertWith: write([...entry, lifetime], { role: PER_KEY, level: 1, key: 'first', grows: ofEntry, result: 'stored' }, insert),
    extend: write([list], { role: WRITE, level: 0, key: 'many', grows: ofList, result: 'plain' }, extend),
    extendWith: write([list, lifetime], { role: PER_KEY, level: 1, key: 'many', grows: ofList, result: 'plain' }, extend),
    compareExchange: write(exchange, { role: WRITE, level: 0, ...exchanging, result: 'plain' }, swap),
    compareExchangeWith: write([...exchange, lifetime], { role: PER_KEY, level: 1, ...exchanging, result: 'plain' }, swap),
    increment: write(sum, { role: PER_KEY, level: 1, key: 'first', grows: ofEntry, result: 'plain' }, increment),
  }
}

/** Declares the commands that remove entries, at once or later. */
function removingMethods<K, V>(entries: MapEntries<K, V>) {
  const write = declarerOf(entries)
  const text = (k: K): string => keyText(entries.key.dataOf(k))
  const [key, keys] = [one('key', entries.keyToFind), many('keys', entries.keyToFind)]
  const limits = [limitArgument('entries'), limitArgument('bytes')] as const
  const setting = { ...HOUSEKEEPING, creates: true }

  const remove = (k: K): unknown => resultOf(entries.value, entries.remove(text(k)))
  const removeMany = (all: readonly K[]): number => entries.removeAll(all.map(text))
  const removeWithin = (interval: KeyInterval): unknown => entries.removeWithin(interval)
  const expire = (k: K, ttl: number): unknown => entries.setTtl(text(k), ttl)
  return {
    remove: write([key], { role: WRITE, level: 0, key: 'first', grows: 'never', result: 'stored' }, remove),
    removeMany: write([keys], { role: WRITE, level: 0, key: 'many', grows: 'never', result: 'plain' }, removeMany),
    clear: write([], { role: WRITE, level: 0, key: 'many', grows: 'never', result: 'plain' }, () => inSteps(entries.clear())),
    removeInterval: write([intervalArgument()], { role: PER_KEY, level: 1, key: 'many', grows: 'never', result: 'plain' }, removeWithin),
    expire: write([key, countArgument('ttl')], { role: PER_KEY, level: 1, key: 'none', grows: 'never', result: 'plain' }, expire),
    limit: write(limits, { role: setting, level: 2, key: 'many', grows: 'never', result: 'plain' }, (...both) => entries.limit(...both)),
  }
}

function limitArgument(name: string): Argument<number | null> {
  return checkedArgument<number | null>(
    name,
    'a positive number or null',
    (limit) => limit === null || (typeof limit === 'number' && limit >= 1),
  )
}

/** Returns by how many bytes the keys and values would grow if the key `text` got `value`. Undefined stands for a removal. */
function growthOf<K, V>({ tree }: MapEntries<K, V>, text: string, value: unknown): number {
  const sizeOf = (stored: unknown): number => (stored === undefined ? 0 : text.length + storedSizeOf(stored))
  return sizeOf(value) - sizeOf(tree.get(text))
}

/** Checks a Map's part of a database's transaction: a `transaction`, and then increments of keys that it does not write. */
export function prepareMapPart<K, V>(entries: MapEntries<K, V>, commands: readonly CollectionCommand[], index: number): PreparedPart {
  const [reads, writes, node, patience] = (commands[0] as CollectionCommand).args as [KeyRead[], KeyWrite<V>[], string, number]
  const changed = firstChanged(entries, reads)
  const skipped = (isFinal: boolean): void => entries.noteTransaction({ node, patience, reads, changed }, isFinal, index)
  if (changed !== undefined) return { isConflict: true, skipped }
  for (const { args } of commands.slice(1)) incremented(entries.tree.get(keyText(entries.key.dataOf(args[0] as K))), args[1] as number)
  return writes.length > 0 || commands.length > 1 ? { writes: commands, skipped } : { skipped }
}

function firstChanged<K, V>({ value, tree }: MapEntries<K, V>, reads: readonly KeyRead[]): string | undefined {
  return reads.find(({ text, digest }) => Buffer.compare(valueDigestOf(value, tree.get(text)), digest) !== 0)?.text
}

/** Returns a replaced value as a write's result. The form of a reply depends on whether the value is an object. */
function resultOf<V>(element: StoredElement<V>, stored: Stored<V> | undefined): unknown {
  return stored instanceof StoredBytes && (appliesCodec(element) || stored.isText) ? element.open(stored) : stored
}

/** Declares the commands whose keys and values the handle has already converted to their stored form. */
function conditionalMethods<K, V>(entries: MapEntries<K, V>) {
  const [write, writeList, leases] = [declarerOf(entries), writesArgument(entries), leasesArgument()]
  const commit = [readsArgument(), writeList, textArgument('node', 64), countArgument('patience')] as const
  const role: CommandRole = {
    ...PER_KEY,
    creates: ([, writes, node]) => (writes as unknown[]).length > 0 && !(node as string).startsWith('~'),
  }
  const grows = (_: unknown, writes: readonly KeyWrite<V>[]): number =>
    writes.reduce((sum, { text, value }) => sum + growthOf(entries, text, value), 0)
  const removes = (_: unknown, writes: readonly KeyWrite<V>[]): boolean => writes.every(({ value }) => value === undefined)
  return {
    // Competing transactions take turns through `FairQueues`, so none is held back for another.
    transaction: write(commit, { role, level: 1, key: 'none', grows, removes, result: 'plain' }, (reads, writes, node, patience) => {
      const changed = firstChanged(entries, reads)
      const isValid = changed === undefined
      if (node === ANNOUNCER) entries.onAnnounced?.(reads)
      else entries.noteTransaction({ node, patience, reads, changed }, isValid, entries.scope.context.index)
      if (!isValid) return entries.stamper.refuse()
      for (const { text, value, ending } of writes) {
        if (value === undefined) entries.remove(text)
        else entries.put(text, value, 'conditional', ending)
      }
      return true
    }),
    // Inserts the entries of lost leases again, also at the memory limit. An entry that one of these leases still holds
    // moves to the new lease.
    reinsert: write([writeList, leases], { role: PER_KEY, level: 1, key: 'many', grows: 'never', result: 'plain' }, (all, lost) => {
      const { tree, leased } = entries
      for (const { text, value, ending } of all) {
        if (value !== undefined && (!tree.has(text) || lost.includes(leased.leaseOf(text) ?? '')))
          entries.put(text, tree.has(text) ? (tree.get(text) as Stored<V>) : value, 'conditional', ending)
      }
    }),
  }
}
