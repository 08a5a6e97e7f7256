import { hash } from 'node:crypto'
import type { CanonicalValue } from '@mosaik/core'
import { isBytes, type Layout } from '@mosaik/core/internal'
import { invalidDatum } from '../../../logic/invalid.ts'
import type { KeyInterval } from '../logic/key-range.ts'
import { bytesOfKeyText, keyOfText, keyText, keyTextOfBytes } from '../../../logic/keys/key-text.ts'
import { NO_BYTES } from '../../../logic/structures/key-tree.ts'
import { type Argument, asArray, checkedArgument, countArgument } from '../../../logic/values/argument.ts'
import { type Element, encodeElement, type Typing } from '../../../logic/values/element.ts'
import type { Stored } from '../../../logic/values/stored.ts'
import { leaseArgument } from '../../../machine/time/timekeeper.ts'
import type { EntryEnding, MapEntries } from './entries.ts'

const DIGEST_BYTES = 32

/** A key that a transaction has read. `isWanted` is described in `Contender`. */
export interface KeyRead {
  readonly text: string
  /** The `valueDigestOf` the value that was read. */
  readonly digest: Uint8Array
  readonly isWanted: boolean
}

/** A write of one key, with the key and the value already in their stored form. */
export interface KeyWrite<V> {
  readonly text: string
  /** Undefined for a removal. */
  readonly value: Stored<V> | undefined
  /** Null if the entry keeps its lifetime. */
  readonly ending: EntryEnding | null
}

/** Returns bytes that identify a stored value: none for a missing value, else its encoding or the hash of a long one. */
export function valueDigestOf<V>(element: Element<V>, value: V | undefined): Uint8Array {
  const bytes = value === undefined ? NO_BYTES : encodeElement(element, value)
  return bytes.length < DIGEST_BYTES ? bytes : Buffer.from(hash('sha256', bytes, 'latin1'), 'latin1') // a pooled buffer
}

export function endingArgument(): Argument<EntryEnding> {
  const [ttl, lease] = [countArgument('ttl'), leaseArgument()]
  return converted('lifetime', same, (data) => {
    const ending = asArray(data, 'lifetime', 2, 2)
    return [ttl.receive(ending[0] as CanonicalValue), ending[1] === null ? null : lease.receive(ending[1] as CanonicalValue)]
  })
}

export function leasesArgument(): Argument<readonly string[]> {
  const { receive } = leaseArgument()
  return converted<readonly string[]>('leases', same, (data) => asArray(data, 'leases').map((id) => receive(id)))
}

export function addendArgument(values: Typing): Argument<number> {
  const by = checkedArgument<number>('by', 'a finite number', Number.isFinite)
  const accept = (value: unknown): CanonicalValue => {
    if (!values.hasCodec) return by.accept(value)
    throw invalidDatum('increment() cannot add to values that have a codec; use update(), or define the values with a schema', value)
  }
  return { ...by, accept }
}

export function intervalArgument(): Argument<KeyInterval> {
  return converted(
    'range',
    ({ from, to }) => [bytesOfKeyText(from), bytesOfKeyText(to)],
    (data) => {
      const [from, to] = asArray(data, 'range', 2, 2)
      return { from: keyTextOfBytes(bytesOf(from)), to: keyTextOfBytes(bytesOf(to)) }
    },
  )
}

export function readsArgument(): Argument<readonly KeyRead[]> {
  return converted<readonly KeyRead[]>(
    'reads',
    (reads) => reads.map(({ text, digest, isWanted }) => [keyOfText(text), digest, isWanted]),
    (data) =>
      asArray(data, 'reads').map((read) => {
        const [key = null, digest, isWanted] = asArray(read, 'read', 3, 3)
        return { text: keyText(key), digest: bytesOf(digest), isWanted: isWanted === true }
      }),
  )
}

export function writesArgument<K, V>({ key, value: element }: MapEntries<K, V>): Argument<readonly KeyWrite<V>[]> {
  const endings = endingArgument()
  const ofWrite: Layout = (index) => (index === 1 ? element.layout : undefined)
  const plain = converted<readonly KeyWrite<V>[]>(
    'writes',
    (writes) => writes.map(({ text, value, ending }) => [keyOfText(text), ...(value === undefined ? [] : [element.dataOf(value), ending])]),
    (data) =>
      asArray(data, 'writes').map((write) => {
        const [name = null, value, ending = null] = asArray(write, 'write', 1, 3)
        return {
          text: keyText(key.dataOf(key.receive(name))),
          value: value === undefined ? undefined : element.receive(value),
          ending: ending === null ? null : endings.receive(ending),
        }
      }),
  )
  const argument: Argument<readonly KeyWrite<V>[]> = {
    ...plain,
    layout: () => ofWrite,
    copy: (writes) => writes.map((write) => ({ ...write, value: element.open(write.value as Stored<V>) })),
  }
  if (key.inspect === undefined && element.inspect === undefined) return argument
  return {
    ...argument,
    inspect: (writes, report) => {
      for (const { text, value } of writes) {
        if (value === undefined) continue
        key.inspect?.(keyOfText(text) as K, report)
        element.inspect?.(value, report)
      }
    },
  }
}

/** An argument that the handle has already checked, and that readers never see. */
function converted<T>(name: string, dataOf: (value: T) => CanonicalValue, receive: (data: CanonicalValue) => T): Argument<T> {
  return { name, accept: (value) => dataOf(value as T), receive, inspect: undefined, copy: same }
}

function same<T>(value: T): T {
  return value
}

function bytesOf(data: unknown): Uint8Array {
  if (isBytes(data)) return data
  throw invalidDatum('expected a byte string', data)
}
