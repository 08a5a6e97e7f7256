import { canonical, decodeCanonical, type StoreId } from '@mosaik/core'
import { unknownFeature } from '../../logic/invalid.ts'
import { bytesOfLatin1, latin1 } from '../../logic/keys/latin1.ts'
import { LateType } from '../../logic/values/element.ts'
import { COLLECTION_KINDS } from '../../kinds/index.ts'
import type { CollectionKind, KindMachine, Refusal, SharedState } from '../../machine/types.ts'
import type { CollectionInfo } from '../../types/database.ts'

export const MAX_COLLECTIONS = 100_000
const RECENT = 1_024

/** What every command says about its collection. The name and the version identify the collection. */
export interface CollectionAddress {
  readonly name: string
  readonly version: number | undefined
  readonly kind: CollectionKind
  /** The capacity of a priority queue. */
  readonly capacity: number | undefined
}

/** Returns the encoding of an address, with one character for each byte. */
export function addressText({ name, version, kind, capacity }: CollectionAddress): string {
  return latin1(canonical([name, kind, version ?? null, capacity ?? null]))
}

export function addressOfText(address: string): CollectionAddress {
  const [name, kind, version, capacity] = decodeCanonical(bytesOfLatin1(address)) as [string, CollectionKind, number | null, number | null]
  if (!Object.hasOwn(COLLECTION_KINDS, kind)) throw unknownFeature(`the kind of collection ${JSON.stringify(kind)}`)
  return { name, kind, version: version ?? undefined, capacity: capacity ?? undefined }
}

export function identityOf(name: string, version: number | undefined): string {
  return `${version ?? ''} ${name}`
}

/**
 * A *slot* holds the state machine for one address. The machine is empty while its collection does not exist, so handles can keep
 * their slot when the collection is dropped and created again.
 */
export class Slot implements CollectionAddress {
  readonly name: string
  readonly version: number | undefined
  readonly kind: CollectionKind
  readonly capacity: number | undefined
  /** The result of `addressText`. */
  readonly address: string
  readonly identity: string
  readonly types: LateType[] = []
  /** Private, so that logging an error does not print the whole state: errors refer to commands, and commands to their slot. */
  readonly #machine: KindMachine<unknown>
  /** The collection's number among all that the database has created, from 1. It is 0 while the collection does not exist. */
  serial = 0
  /** Log index of the last change that readers see. Directly after a merge it is `Infinity`, which stands for the last applied entry. */
  changedAt = 0
  /** What the database's memory counts for this collection, in bytes. */
  bytes = 0
  heapBytes = 0
  /** False if the collection has changed since they were counted. */
  isMeasured = true

  constructor(address: string, shared: SharedState) {
    const { name, kind, version, capacity } = addressOfText(address)
    this.name = name
    this.kind = kind
    this.version = version
    this.capacity = capacity
    this.address = address
    this.identity = identityOf(name, this.version)
    const type = (): LateType => this.types[this.types.push(new LateType()) - 1] as LateType
    const { types: shape, machine } = COLLECTION_KINDS[kind]
    const types = shape === 'single' ? type() : Object.fromEntries(shape.map((part) => [part, type()]))
    this.#machine = machine({ id: address as StoreId, capacity, shared }, types as never)
  }

  get machine(): KindMachine<unknown> {
    return this.#machine
  }

  get exists(): boolean {
    return this.serial > 0
  }

  /** The kind, for messages. */
  get shape(): string {
    return this.capacity === undefined ? this.kind : `${this.kind} of capacity ${this.capacity}`
  }
}

/** Describes the collections that exist and pass `isListed`, by name and version. */
export function listCollections({ existing }: SlotTable, isListed: (slot: Slot) => boolean = () => true): CollectionInfo[] {
  return [...existing.values().filter(isListed)]
    .map(({ name, version, kind, machine }) => ({ name, version, kind, entries: machine.size, bytes: machine.bytes }))
    .sort((a, b) => (a.name === b.name ? (a.version ?? -1) - (b.version ?? -1) : a.name < b.name ? -1 : 1))
}

export class SlotTable {
  /** The collections that exist, by identity, in the order of their serials. */
  readonly existing: Map<string, Slot> = new Map()
  onAdded: ((slot: Slot) => void) | undefined
  readonly #shared: SharedState
  /**
   * The slots by address. The references are weak: an unused slot can be freed, but handles, calls, and unfinished snapshots and
   * merges all get the same slot for as long as any of them holds it.
   */
  readonly #slots = new Map<string, WeakRef<Slot>>()
  readonly #decoders: Partial<Record<CollectionKind, KindMachine<unknown>['commands']>> = {}
  #pruneAt = 0
  #last: Slot | undefined
  /** A cache of the slots that recent commands have addressed, indexed by a hash of the address. */
  readonly #recent = new Array<Slot | undefined>(RECENT).fill(undefined)

  constructor(shared: SharedState) {
    this.#shared = shared
  }

  at(address: string): Slot {
    if (this.#last?.address === address) return this.#last
    return (this.#last = this.#slots.get(address)?.deref() ?? this.#add(new Slot(address, this.#shared)))
  }

  /** Like `at`, for the address in a command. It usually builds no string. */
  atBytes(bytes: Uint8Array, start: number, end: number): Slot {
    let hash = 0
    for (let at = start; at < end; at++) hash = (hash * 31 + (bytes[at] as number)) & (RECENT - 1)
    const slot = this.#recent[hash]
    let at = start
    if (slot?.address.length === end - start) while (at < end && slot.address.charCodeAt(at - start) === bytes[at]) at++
    return at === end ? (slot as Slot) : (this.#recent[hash] = this.at(latin1(bytes.subarray(start, end))))
  }

  /**
   * Returns the codec that decodes the commands of a kind. Decoding depends on neither state nor types, and one codec for all
   * collections stays in the processor's cache.
   */
  decoderOf(kind: CollectionKind): KindMachine<unknown>['commands'] {
    return (this.#decoders[kind] ??= new Slot(
      addressText({ name: '', version: undefined, kind, capacity: undefined }),
      this.#shared,
    ).machine.commands)
  }

  /** Returns all slots, also those whose collection does not exist. */
  all(): Slot[] {
    return [...this.#slots.values()].flatMap((held) => held.deref() ?? [])
  }

  /** Returns the refusal for a slot whose collection exists with another kind or capacity. */
  mismatchOf(slot: Slot): Refusal | undefined {
    const other = slot.exists ? undefined : this.existing.get(slot.identity)
    if (other === undefined) return undefined
    const refused = `the collection ${slot.name} has the kind ${other.shape}, but is used as ${slot.shape}; give the definition another name or version, or drop the collection`
    return { code: 'ERR_MACHINE_MISMATCH', refused }
  }

  #add(slot: Slot): Slot {
    if (this.#slots.size >= this.#pruneAt) {
      for (const [address, held] of this.#slots) if (held.deref() === undefined) this.#slots.delete(address)
      this.#pruneAt = 2 * this.#slots.size + 64
    }
    this.#slots.set(slot.address, new WeakRef(slot))
    this.onAdded?.(slot)
    return slot
  }
}
