import type { PreparedMerge, Steps } from '@mosaik/raft/internal'
import { bytesOfKeyText } from '../../logic/keys/key-text.ts'
import { isSameWrite, NO_STAMP, packContent, type PackedStamp, type StampTable } from '../../logic/stamps/stamp-table.ts'
import { LeafCursor } from '../../logic/structures/cursor.ts'
import type { KeyTree, StampedTree } from '../../logic/structures/key-tree.ts'
import type { ReportMisfit } from '../../logic/values/element.ts'
import type { Displaced } from '../../types/collection.ts'
import { contentNumber, type RecordEntry } from './records.ts'
import { type MergeContext, type Mergeable, StepBudget } from './context.ts'

/**
 * The operations that a collection provides so that two lineages of it can be merged key by key. Implemented by all kinds except
 * Vec and Topic. A Cell or Once acts as a map with a single key.
 */
export interface KeyedKind<V> {
  /** Returns the current entries. */
  tree(): StampedTree<V>
  draft(): Draft<V>
  readonly encode: (value: V) => Uint8Array
  /** Decodes an incoming entry's value. Throws if the key or value is malformed. */
  decode(text: string, bytes: Uint8Array, misfit: ReportMisfit): V
  /**
   * Builds the record that tells readers about a displaced value: one that lost a conflict in a merge. Undefined for a
   * Set, which has only keys.
   */
  readonly displaced: ((text: string, kept: V | undefined, value: V) => Displaced) | undefined
}

/** An editable copy of the current entries, which `commit` installs as the state. */
export interface Draft<V> {
  readonly tree: StampedTree<V>
  set(text: string, value: V, stamp: PackedStamp): void
  delete(text: string): void
  /** Returns the next key to evict, or undefined if the entries do not exceed the capacity. */
  excess?(): string | undefined
  /** Called before a key is evicted. A kind with this method does not report the value as displaced. */
  evicting?(text: string, merge: MergeContext): void
  /**
   * Merges the entries of one key by the kind's own rules. `theirs` is undefined if the incoming state lacks the key.
   * Returns whether the draft has changed, or undefined to leave the key to the usual rules.
   */
  resolve?(text: string, theirs: RecordEntry | undefined, merge: MergeContext): boolean | undefined
  commit(): void
}

export function treeDraft<V>(current: KeyTree<V>, commit: (tree: KeyTree<V>) => void): Draft<V> {
  const tree = current.clone()
  return {
    tree,
    set: (text, value, stamp) => void tree.set(text, value, stamp),
    delete: (text) => void tree.delete(text),
    commit: () => commit(tree),
  }
}

export function mergeableKeyed<V>(kind: KeyedKind<V>): Mergeable<V> {
  return {
    view: () => kind.tree().clone(),
    encode: kind.encode,
    restamp: () => restamp(kind),
    // An incoming entry wins a conflict if and only if its write was *plain*, meaning that it did not depend on the previous value.
    favour: (winner, entry) => ({ ...entry, stamp: { ...entry.stamp, isPlain: winner === 'incoming' } }),
    holds: (entries, table) => {
      const tree = kind.tree()
      return entries.map((entry) => holds(kind, tree, table, entry))
    },
    merge: (records, merge) => new KeyedMerge(kind, merge).run(records),
  }
}

function* restamp<V>(kind: KeyedKind<V>): Steps<void> {
  const [draft, budget] = [kind.draft(), new StepBudget()]
  for (const cursor = new LeafCursor(kind.tree().clone().columns()); !cursor.isDone; cursor.next()) {
    const { key, value } = cursor
    const bytes = kind.encode(value)
    draft.tree.set(key, value, packContent(contentNumber(bytesOfKeyText(key), bytes)))
    if (budget.isDue(key.length + bytes.length)) yield
  }
  draft.commit()
}

function holds<V>(kind: KeyedKind<V>, tree: StampedTree<V>, table: StampTable, { key, stamp, value }: RecordEntry): boolean {
  if (key === undefined || value === undefined) return false
  const packed = tree.stampOf(key)
  return packed !== NO_STAMP && isSameWrite(table.unpack(packed), stamp) && Buffer.compare(kind.encode(tree.get(key) as V), value) === 0
}

/**
 * Merges the entries of two copies of a collection. "Ours" is the copy in the lineage that continues, and "theirs"
 * comes from the lineage that is absorbed.
 *
 * The new state starts as an editable draft of our copy. The merge then walks both copies in key order, and decides for
 * each key which entry to keep, if any. It edits the draft only where that result differs from our entry.
 */
class KeyedMerge<V> {
  readonly #kind: KeyedKind<V>
  readonly #merge: MergeContext
  readonly #before: StampedTree<V>
  readonly #ours: LeafCursor<V>
  readonly #draft: Draft<V>
  /**
   * Number of keys whose entry the merge has changed so far. The merge builds its result in `#draft`, and `#before` is
   * the state that it started from.
   */
  #changes = 0

  constructor(kind: KeyedKind<V>, merge: MergeContext) {
    this.#kind = kind
    this.#merge = merge
    this.#before = kind.tree().clone()
    this.#ours = new LeafCursor(this.#before.columns())
    this.#draft = kind.draft()
  }

  *run(records: Iterable<Uint8Array>): Steps<PreparedMerge> {
    const [ours, merge, draft] = [this.#ours, this.#merge, this.#draft]
    let previous: string | undefined
    for (const record of records) {
      for (const theirs of merge.read(record)) {
        const { key } = theirs
        if (key === undefined || (previous !== undefined && key <= previous)) {
          merge.leaveOut()
          continue
        }
        previous = key
        for (; !ours.isDone && ours.key < key; ours.next()) {
          this.#onlyOurs()
          if (merge.budget.isDue()) yield
        }
        const isShared = !ours.isDone && ours.key === key
        if (!this.#isResolved(key, theirs)) {
          if (isShared) this.#both(key, theirs)
          else if (!this.#isNew(theirs) || !this.#adopt(key, theirs)) merge.drop(theirs.stamp)
        }
        if (isShared) ours.next()
        if (merge.budget.isDue()) yield
      }
      if (merge.budget.isDue(record.length)) yield
    }
    for (; !ours.isDone; ours.next()) {
      this.#onlyOurs()
      if (merge.budget.isDue()) yield
    }
    for (let key = draft.excess?.(); key !== undefined; key = draft.excess?.()) {
      this.#evict(key)
      if (merge.budget.isDue()) yield
    }
    return { isChanged: this.#changes > 0, commit: () => draft.commit() }
  }

  #isNew(theirs: RecordEntry): boolean {
    return theirs.value !== undefined && this.#merge.isNewToUs(theirs.stamp)
  }

  #isResolved(key: string, theirs: RecordEntry | undefined): boolean {
    const isChanged = this.#draft.resolve?.(key, theirs, this.#merge)
    if (isChanged === true) {
      this.#merge.budget.countEdit()
      this.#changes++
    }
    return isChanged !== undefined
  }

  #onlyOurs(): void {
    if (this.#isResolved(this.#ours.key, undefined)) return
    const stamp = this.#merge.table.unpack(this.#ours.stamp)
    if (this.#merge.keepsLone(stamp)) return
    this.#draft.delete(this.#ours.key)
    this.#merge.budget.countEdit()
    this.#merge.drop(stamp)
    this.#changes++
  }

  #both(key: string, theirs: RecordEntry): void {
    const merge = this.#merge
    const { value } = this.#ours
    const stamp = merge.table.unpack(this.#ours.stamp)
    const isSame = isSameWrite(stamp, theirs.stamp)
    const isOursNew = !isSame && merge.isNewToThem(stamp)
    const isTheirsNew = !isSame && this.#isNew(theirs)
    const bytes = theirs.value
    const isConflict = isOursNew === isTheirsNew && bytes !== undefined && Buffer.compare(this.#kind.encode(value), bytes) !== 0
    if (isTheirsNew && (!isOursNew || theirs.stamp.isPlain)) {
      const isAdopted = this.#adopt(key, theirs)
      merge.drop(isAdopted ? stamp : theirs.stamp)
      if (isAdopted && isConflict) this.#displace(key, this.#draft.tree.get(key), value)
      return
    }
    if (!isSame) merge.drop(theirs.stamp)
    const loser = isConflict ? this.#decode(key, bytes) : undefined
    if (loser !== undefined) this.#displace(key, value, loser.value)
  }

  /** Stores a new incoming entry. Returns false if it is malformed. */
  #adopt(key: string, { stamp, value }: RecordEntry): boolean {
    const decoded = this.#decode(key, value as Uint8Array)
    if (decoded === undefined) return false
    this.#draft.set(key, decoded.value, this.#merge.table.pack(stamp.session, stamp.number, 0, stamp.isPlain))
    this.#merge.budget.countEdit()
    this.#changes++
    return true
  }

  #decode(key: string, bytes: Uint8Array): { readonly value: V } | undefined {
    return this.#merge.decode((misfit) => this.#kind.decode(key, bytes, misfit))
  }

  #evict(key: string): void {
    const { tree } = this.#draft
    const [stamp, stampBefore] = [tree.stampOf(key), this.#before.stampOf(key)]
    if (stampBefore === NO_STAMP) this.#changes--
    else if (stampBefore === stamp) this.#changes++
    if (this.#draft.evicting === undefined) this.#displace(key, undefined, tree.get(key) as V)
    else this.#draft.evicting(key, this.#merge)
    this.#merge.drop(this.#merge.table.unpack(stamp))
    this.#draft.delete(key)
    this.#merge.budget.countEdit()
  }

  #displace(key: string, kept: V | undefined, value: V): void {
    const { displaced } = this.#kind
    if (displaced !== undefined) this.#merge.displaced.push(() => displaced(key, kept, value))
  }
}
