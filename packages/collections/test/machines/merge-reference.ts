import { createHash } from 'node:crypto'

// The rules of docs/protocol/collections.md, on plain arrays. It shares no code with the machines.

export type Kind = 'map' | 'set' | 'vec' | 'cell' | 'once' | 'queue'

export interface Entry {
  /** The entry's key. In a Vec, its stamp and offset. */
  readonly key: string
  readonly value: number
  readonly priority?: number | undefined
  readonly stamp: string
  readonly isPlain?: boolean
  readonly swap?: string | undefined
  /** Set on an incoming entry that was abridged. */
  readonly isHeld?: boolean
}

export interface Displacement {
  readonly kept: Entry | undefined
  readonly lost: Entry
}

const isSameValue = (a: Entry, b: Entry): boolean => a.value === b.value && a.priority === b.priority
const byKey = (a: Entry, b: Entry): number => (a.key < b.key ? -1 : 1)
const byPriority = (a: Entry, b: Entry): number => (a.priority ?? 0) - (b.priority ?? 0) || byKey(a, b)

/** CBOR of an integer below 256, or of a list of them. */
function cbor(data: number | number[]): number[] {
  return typeof data === 'number' ? (data < 24 ? [data] : [24, data]) : [0x80 + data.length, ...data.flatMap(cbor)]
}

function contentStamp(key: Buffer, value: number[]): string {
  const digest = createHash('sha256')
    .update(Buffer.from([0, 0, 0, key.length, ...key, ...value]))
    .digest()
  return `=:${digest.readBigUInt64BE() >> 11n}`
}

export class Reference {
  /** The entries, in the order in which the collection iterates. */
  entries: Entry[] = []
  covered: Set<string> = new Set()
  readonly kind: Kind
  readonly capacity: number

  constructor(kind: Kind, capacity: number) {
    this.kind = kind
    this.capacity = kind === 'queue' ? capacity : Infinity
  }

  copy(): Reference {
    return Object.assign(new Reference(this.kind, this.capacity), { entries: [...this.entries], covered: new Set(this.covered) })
  }

  get(key: string): Entry | undefined {
    return this.entries.find((entry) => entry.key === key)
  }

  /** Returns the stamps that the command covers. */
  apply(method: string, args: readonly unknown[], stamp: string): Set<string> {
    const before = [...this.entries]
    const isAccepted = this.kind === 'vec' ? this.#runOnList(method, args as number[], stamp) : this.#runOnKeys(method, args, stamp)
    return this.#cover(isAccepted === false ? [] : [stamp], before)
  }

  restamp(): void {
    this.covered = new Set()
    this.entries = this.entries.map(({ key, value, priority }, i) => {
      if (this.kind === 'vec') {
        const count = Buffer.alloc(8)
        count.writeUInt32BE(this.entries.slice(0, i).filter((other) => other.value === value).length, 4)
        const stamp = contentStamp(count, cbor(value))
        return { key: `${stamp}/0`, value, stamp }
      }
      const bytes = this.kind === 'set' ? [] : cbor(priority === undefined ? value : [priority, value])
      return { key, value, priority, stamp: contentStamp(Buffer.from(key === '' ? '' : `t${key}`), bytes) }
    })
  }

  /** Returns the other state, with the entries that this one holds marked as abridged. */
  abridge(other: Reference): Reference {
    const entries = other.entries.map((entry) => {
      const own = this.get(entry.key)
      return { ...entry, isHeld: own?.stamp === entry.stamp && isSameValue(own, entry) }
    })
    return Object.assign(other.copy(), { entries })
  }

  merge(other: Reference): { displaced: Displacement[]; dropped: Set<string>; isChanged: boolean } {
    const [before, kept, displaced] = [this.entries, new Map<string, Entry>(), [] as Displacement[]]
    for (const key of new Set([...before, ...other.entries].map((entry) => entry.key).sort())) {
      const [ours, theirs] = [this.get(key), other.get(key)]
      const isOursNew = ours !== undefined && ours.stamp !== theirs?.stamp && !other.covered.has(ours.stamp)
      const isTheirsNew = theirs !== undefined && !theirs.isHeld && theirs.stamp !== ours?.stamp && !this.covered.has(theirs.stamp)
      if (isOursNew !== isTheirsNew) kept.set(key, (isOursNew ? ours : theirs) as Entry)
      else if (ours !== undefined && theirs !== undefined) {
        const [winner, lost] = isTheirsNew && theirs.isPlain ? [theirs, ours] : [ours, theirs]
        kept.set(key, winner)
        if (!lost.isHeld && !isSameValue(winner, lost)) displaced.push({ kept: winner, lost })
      }
    }
    this.entries = this.kind === 'vec' ? this.#arrange(kept, other) : [...kept.values()]
    displaced.push(...this.#evict().map((lost) => ({ kept: undefined, lost })))
    this.covered = this.covered.union(other.covered)
    const text = (entries: Entry[]): string => entries.map(({ key, stamp, swap }) => `${key} ${stamp} ${swap}`).join()
    return { displaced, dropped: this.#cover([], [...before, ...other.entries]), isChanged: text(before) !== text(this.entries) }
  }

  #arrange(kept: ReadonlyMap<string, Entry>, other: Reference): Entry[] {
    const theirs = other.entries.filter(({ key }) => kept.has(key))
    const placed = theirs.filter(({ key, swap }) => !this.get(key) || (swap !== undefined && !this.covered.has(swap)))
    const list = this.entries.filter(({ key }) => kept.has(key) && !placed.some((entry) => entry.key === key))
    for (const entry of placed) {
      const at = theirs.indexOf(entry)
      const earlier = new Set(theirs.slice(0, at).map(({ key }) => key))
      const isLast = theirs.slice(at).every((later) => placed.includes(later))
      list.splice(isLast ? list.length : list.findLastIndex(({ key }) => earlier.has(key)) + 1, 0, { ...entry, isHeld: false })
    }
    return list
  }

  #cover(stamps: string[], before: readonly Entry[]): Set<string> {
    const now = new Map(this.entries.map(({ key, stamp }) => [key, stamp]))
    const added = new Set([...stamps, ...before.filter(({ key, stamp }) => now.get(key) !== stamp).map(({ stamp }) => stamp)])
    for (const stamp of added) this.covered.add(stamp)
    return added
  }

  #evict(): Entry[] {
    if (this.kind !== 'vec') this.entries.sort(byPriority)
    return this.entries.splice(0, Math.max(0, this.entries.length - this.capacity))
  }

  /** Returns false for a refused write. */
  #runOnList(method: string, [a = 0, b = 0]: number[], stamp: string): unknown {
    const list = this.entries
    const element = (value: number, offset = 0): Entry => ({ key: `${stamp}/${offset}`, value, stamp })
    const [first, second] = [list[a], list[b]]
    const methods: Record<string, () => unknown> = {
      pushBack: () => list.push(element(a)),
      pushFront: () => list.unshift(element(a)),
      extend: () => list.push(...(a as unknown as number[]).map(element)),
      insert: () => a >= 0 && a <= list.length && list.splice(a, 0, element(b)),
      set: () => first !== undefined && list.splice(a, 1, element(b)),
      swap: () => !!first && !!second && ([list[a], list[b]] = [{ ...second, swap: stamp }, { ...first, swap: stamp }]), // prettier-ignore
      remove: () => first && list.splice(a, 1),
      popBack: () => list.pop(),
      popFront: () => list.shift(),
      truncate: () => list.splice(a < 0 ? list.length : a),
      clear: () => list.splice(0),
    }
    return (methods[method] as () => unknown)()
  }

  /** Returns false for a refused write. */
  #runOnKeys(method: string, given: readonly unknown[], stamp: string): unknown {
    const { kind } = this
    const args = (kind === 'cell' || kind === 'once' ? ['', ...given] : given) as [string, number | undefined, number | undefined]
    const [key, a, b] = args
    const old = this.get(key)
    const removeIf = (isGone: (entry: Entry) => boolean): unknown => (this.entries = this.entries.filter((entry) => !isGone(entry)))
    const put = (at: string, value: number | undefined, priority?: number, isPlain = true): void => {
      removeIf((entry) => entry.key === at)
      if (value !== undefined) this.entries.push({ key: at, value, priority, stamp, isPlain })
      this.#evict()
    }
    const insert = ([x, y, z]: never[]): void => (kind === 'queue' ? put(y!, z, x) : put(x!, kind === 'set' ? 0 : y))
    const methods: Record<string, () => unknown> = {
      insert: () => insert(given as never[]),
      extend: () => (given[0] as never[]).forEach((each) => insert(kind === 'set' ? [each] : each)),
      write: () => (kind === 'cell' ? put(key, a) : old === undefined && put(key, a, undefined, false)),
      compareExchange: () => old?.value === a && put(key, b, undefined, false),
      compareExchangeValue: () => old !== undefined && old.value === a && put(key, b, old.priority, false),
      updateValue: () => old !== undefined && put(key, a, old.priority),
      updatePriority: () => old !== undefined && put(key, old.value, a),
      remove: () => put(key, undefined),
      removeMany: () => removeIf((entry) => (given[0] as string[]).includes(entry.key)),
      removeRange: () => removeIf(({ priority = 0 }) => priority >= (given[0] as { from: number }).from),
      popMin: () => this.entries.shift(),
      popMax: () => this.entries.pop(),
      clear: () => removeIf(() => true),
    }
    return (methods[method] as () => unknown)()
  }
}
