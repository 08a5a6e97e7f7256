import { isSameWrite, type WriteId } from '../../../logic/stamps/stamp-table.ts'

/** Size of one of the two generations of remembered removals. A removal counts as its key's length plus 32. */
const GENERATION_SIZE = 2 ** 20
/** Number of renewals beyond twice the Map's size at which those of missing entries are deleted. */
const SPARE_RENEWALS = 1_024

interface Renewal {
  /** The entry's stamp before a series of `expire` commands. */
  readonly written: WriteId
  /** The stamp of the last command of that series. The record is void once the entry has another stamp. */
  latest: WriteId
  /** Whether a merge has kept the entry only because of these commands. */
  isRevived: boolean
}

interface Removal extends WriteId {
  /** The key. Undefined for `clear`. */
  readonly text: string | undefined
}

type IsUnseen = (write: WriteId) => boolean

/** Collects what one member knows about the entries that only one side of a merge holds. */
export interface RenewalReview {
  lone(text: string, stamp: WriteId, isNewToHolder: IsUnseen, isNewToOther: IsUnseen): void
  /** Called when the merge is committed. Returns the keys that the side without the entry has removed. */
  commit(): readonly string[]
}

/** The latest removals of one Map, or of all Maps of a database. */
export class RemovalLog {
  #newer = new Map<string, Removal[]>()
  #older = new Map<string, Removal[]>()
  #size = 0

  add(owner: string, removal: Removal): void {
    this.#newer.getOrInsertComputed(owner, () => []).push(removal)
    this.#size += (removal.text?.length ?? 0) + 32
    if (this.#size < GENERATION_SIZE) return
    this.#older = this.#newer
    this.#newer = new Map()
    this.#size = 0
  }

  of(owner: string): Removal[] {
    return [...(this.#older.get(owner) ?? []), ...(this.#newer.get(owner) ?? [])]
  }
}

/**
 * The renewals and removals that this member has applied. The replicated state cannot tell a renewal from a write, nor
 * a removal from an expiry. This record is not replicated, so it must affect only which commands the member sends.
 */
export class Renewals {
  readonly #renewals = new Map<string, Renewal>()
  readonly #removals: RemovalLog
  /** Names the Map in `#removals`. A dropped Map may have another machine by the time of a merge. */
  readonly #id: string

  constructor(removals: RemovalLog = new RemovalLog(), id: string = '') {
    this.#removals = removals
    this.#id = id
  }

  /** Records that `expire` has changed the stamp of one of `entries`. */
  renewed(text: string, before: WriteId, latest: WriteId, entries: Pick<ReadonlySet<string>, 'has' | 'size'>): void {
    const renewals = this.#renewals
    const known = this.#renewalOf(text, before)
    if (known === undefined) renewals.set(text, { written: before, latest, isRevived: false })
    else known.latest = latest
    if (renewals.size > 2 * entries.size + SPARE_RENEWALS) for (const key of renewals.keys()) if (!entries.has(key)) renewals.delete(key)
  }

  /** Records that a program has removed a key, or with undefined all keys. */
  removed(text: string | undefined, write: WriteId | undefined): void {
    if (write === undefined) return
    if (text === undefined) this.#renewals.clear()
    this.#removals.add(this.#id, { text, session: write.session, number: write.number })
  }

  /** Whether the entry with this stamp has survived a merge only because of renewals, and has not been written since. */
  isRevived(text: string, stamp: WriteId): boolean {
    return this.#renewalOf(text, stamp)?.isRevived === true
  }

  review(): RenewalReview {
    const removals = new Map(this.#removals.of(this.#id).map((removal) => [removal.text, removal]))
    const revived: Renewal[] = []
    const removed: string[] = []
    return {
      lone: (text, stamp, isNewToHolder, isNewToOther) => {
        if (!isNewToOther(stamp)) return
        const renewal = this.#renewalOf(text, stamp)
        if (renewal !== undefined && !isNewToOther(renewal.written)) revived.push(renewal)
        if ([removals.get(text), removals.get(undefined)].some((each) => each !== undefined && isNewToHolder(each))) removed.push(text)
      },
      commit: () => {
        for (const renewal of revived) renewal.isRevived = true
        return removed
      },
    }
  }

  #renewalOf(text: string, stamp: WriteId): Renewal | undefined {
    const renewal = this.#renewals.get(text)
    return isSameWrite(renewal?.latest, stamp) ? renewal : undefined
  }
}
