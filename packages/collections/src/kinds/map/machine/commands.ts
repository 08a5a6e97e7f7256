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
import { atLevel, creating, customMethod, housekeepingMethod, method, type Method } from '../../../machine/command.ts'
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
import { within } from './tree-map.ts'

/** The `node` of a transaction that only announces removed keys. Mosaik's own transactions all begin with `~`. */
export const ANNOUNCER = '~removed'

/** Whether release 0.4.0 has a method. All others need the group's upgrade. */
export function isReleasedMethod(name: string): boolean {
  return ['insert', 'extend', 'remove', 'removeMany', 'compareExchange', 'clear'].includes(name)
}

/** Returns the write methods of a Map. docs/protocol/map.md describes their commands. */
export function mapMethods<K, V>(entries: MapEntries<K, V>): Record<string, Method> {
  const { key, keyToPut: put, keyToFind: found, value, stamper } = entries
  const text = (k: K): string => keyText(key.dataOf(k))
  const entry = [one('key', put), one('value', value)] as const
  const list = tuples<readonly [K, Stored<V>]>('entries', put, value)
  const expectation = expectedOrNone(value, (at) => value.asRead(entries.tree.get(at()) as Stored<V>))
  const exchange = [keyToExchange(key, () => entries.tree), expectation, optionalOne('next', value)] as const
  const lifetime = endingArgument()

  const extend = (pairs: readonly (readonly [K, Stored<V>])[], ending: EntryEnding = NEVER): number => {
    const texts = pairs.map(([k]) => text(k))
    for (let i = 0; i < texts.length; i++) entries.put(texts[i] as string, (pairs[i] as readonly [K, Stored<V>])[1], true, ending)
    return pairs.length
  }
  const removeAll = (texts: readonly string[]): number => {
    const { size } = entries
    for (const at of texts) entries.remove(at)
    return size - entries.size
  }
  const compareExchange = (k: K, expected: Stored<V> | undefined, next: Stored<V> | undefined, ending: EntryEnding = NEVER): boolean => {
    const at = text(k)
    if (!isSameStored(entries.tree.get(at), expected)) return stamper.refuse()
    if (next === undefined) entries.remove(at)
    else entries.put(at, next, false, ending)
    return true
  }
  const perKey = perKeyMethods(entries)
  return {
    insert: method<[K, Stored<V>]>(entry, (k, v) => resultOf(value, entries.put(text(k), v, true, NEVER))),
    extend: method([list], (pairs) => extend(pairs)),
    remove: method([one('key', found)], (k) => resultOf(value, entries.remove(text(k)))),
    removeMany: method([many('keys', found)], (keys) => removeAll(keys.map(text))),
    compareExchange: method<[K, Stored<V> | undefined, Stored<V> | undefined]>(exchange, compareExchange),
    clear: method([], () => entries.clear()),
    insertWith: perKey([...entry, lifetime], (k, v, ending) => resultOf(value, entries.put(text(k), v, true, ending))),
    extendWith: perKey<[readonly (readonly [K, Stored<V>])[], EntryEnding]>([list, lifetime], extend),
    compareExchangeWith: perKey<[K, Stored<V> | undefined, Stored<V> | undefined, EntryEnding]>([...exchange, lifetime], compareExchange),
    removeInterval: perKey([intervalArgument()], (interval) => removeAll(Array.from(within(entries.tree, interval), ([at]) => at))),
    expire: perKey([one('key', found), countArgument('ttl')], (k, ttl) => entries.setTtl(text(k), ttl)),
    increment: perKey([one('key', put), addendArgument(value.typing), lifetime], (k, by, ending) => entries.increment(text(k), by, ending)),
    ...conditionalMethods(entries),
    limit: creating(
      true,
      atLevel(
        2,
        housekeepingMethod([limitArgument('entries'), limitArgument('bytes')], (...limits) => entries.limit(...limits)),
      ),
    ),
  }
}

function limitArgument(name: string): Argument<number | null> {
  return checkedArgument<number | null>(
    name,
    'a positive number or null',
    (limit) => limit === null || (typeof limit === 'number' && limit >= 1),
  )
}

/** Returns by how many bytes a decoded command would grow the keys and values, if it succeeded. */
export function growthOf<K, V>({ key, tree }: MapEntries<K, V>, { method: name, args }: CollectionCommand): number {
  const sizeOf = (text: string, value: unknown): number => (value === undefined ? 0 : text.length + storedSizeOf(value))
  const ofText = (text: string, value: unknown): number => sizeOf(text, value) - sizeOf(text, tree.get(text))
  const ofKey = (k: unknown, value: unknown): number => ofText(keyText(key.dataOf(k as K)), value)
  if (name.startsWith('insert') || name === 'increment') return ofKey(args[0], args[1])
  if (name.startsWith('compareExchange')) return ofKey(args[0], args[2])
  if (name.startsWith('extend')) return (args[0] as [K, unknown][]).reduce((sum, [k, value]) => sum + ofKey(k, value), 0)
  return name === 'transaction' ? (args[1] as KeyWrite<V>[]).reduce((sum, { text, value }) => sum + ofText(text, value), 0) : 0
}

/** Checks a Map's part of a database's transaction: a `transaction`, and then increments of keys that it does not write. */
export function prepareMapPart<K, V>(entries: MapEntries<K, V>, commands: readonly CollectionCommand[], index: number): PreparedPart {
  const [reads, writes, node, patience] = (commands[0] as CollectionCommand).args as [KeyRead[], KeyWrite<V>[], string, number]
  const changed = firstChanged(entries, reads)
  const skipped = (isFinal: boolean): void => entries.onTransaction?.({ node, patience, reads, changed }, isFinal, index)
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

/** Returns the methods whose keys and values the handle has already converted to their stored form. */
function conditionalMethods<K, V>(entries: MapEntries<K, V>): Record<string, Method> {
  const [perKey, writeList] = [perKeyMethods(entries), writesArgument(entries)]
  return {
    transaction: creating(
      ([, writes, node]) => (writes as unknown[]).length > 0 && !(node as string).startsWith('~'),
      perKey([readsArgument(), writeList, textArgument('node', 64), countArgument('patience')], (reads, writes, node, patience) => {
        const changed = firstChanged(entries, reads)
        const isValid = changed === undefined
        if (node === ANNOUNCER) entries.onAnnounced?.(reads)
        else entries.onTransaction?.({ node, patience, reads, changed }, isValid, entries.scope.context.index)
        if (!isValid) return entries.stamper.refuse()
        for (const { text, value, ending } of writes) {
          if (value === undefined) entries.remove(text)
          else entries.put(text, value, false, ending)
        }
        return true
      }),
    ),
    // Inserts the entries of lost leases again. An entry that one of these leases still holds moves to the new one.
    reinsert: perKey([writeList, leasesArgument()], (writes, lost) => {
      const { tree, leased } = entries
      for (const { text, value, ending } of writes) {
        if (value !== undefined && (!tree.has(text) || lost.includes(leased.leaseOf(text) ?? '')))
          entries.put(text, tree.has(text) ? (tree.get(text) as Stored<V>) : value, false, ending)
      }
    }),
  }
}

/** Returns a function like `method`, for methods that `changes()` reports as one `insert` or `remove` for each key. */
function perKeyMethods<K, V>(entries: MapEntries<K, V>) {
  return <A extends readonly unknown[]>(args: { readonly [I in keyof A]: Argument<A[I]> }, apply: (...args: A) => unknown): Method =>
    customMethod<A>(args, (...values) => entries.perKey('write', () => apply(...values)))
}
