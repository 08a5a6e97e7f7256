import { type AdmissionRules, admit, isFuture } from '../catalog/admission.ts'
import { compareStatementVersions, type Statement } from '../catalog/statement.ts'
import type { Held, Store } from '../catalog/store.ts'

/**
 * Number of hex digits to which digests are shortened in a `SummaryItem`, the short description of a catalog entry that
 * nodes compare during a sync.
 */
export const ABBREVIATED_DIGITS = 16
/** Placeholder for the digest of an entry's content, used for a peer that has left or is unknown. */
const NO_DETAILS = '0'.repeat(ABBREVIATED_DIGITS)

/**
 * A short description of one peer's catalog entry, or of its announcement that it has left. Two nodes compare these
 * summaries when they sync their catalogs. A summary is enough to tell which node has the newer version, and whether
 * the entry's content must be sent.
 */
export interface SummaryItem {
  readonly key: string
  readonly startedAt: number
  readonly updatedAt: number
  /** The first digits of the id that identifies this version of the peer's entry or departure. */
  readonly id: string
  /** The first 16 hex digits of the digest of the catalog entry's content. All zeros if the peer has left. */
  readonly details: string
}

/**
 * A request for one peer's signed catalog entry. `key` is that peer's hashed id.
 *
 * The requester may already have an older version of the entry. `details` is the digest of that version's content. If
 * the content has not changed since, the reply omits it.
 */
export interface WantedStatement {
  readonly key: string
  readonly details: string
}

/** A signed entry or departure to send, and whether to include the entry's content. */
export interface OutgoingStatement {
  readonly statement: Statement
  readonly withDetails: boolean
}

export interface Delta {
  readonly send: readonly OutgoingStatement[]
  readonly want: readonly WantedStatement[]
}

function summarize(held: Held): SummaryItem {
  const { startedAt, updatedAt, id } = held.statement.head
  return { key: held.key, startedAt, updatedAt, id: id.slice(0, ABBREVIATED_DIGITS), details: detailsOf(held) }
}

/**
 * Returns a summary of the given parts (buckets) of the catalog, for a peer to compare with its own catalog. The
 * summary has one item for each catalog entry or departure notice in those buckets.
 */
export function summarizeBuckets(store: Store, buckets: Iterable<number>): SummaryItem[] {
  return [...heldIn(store, buckets)].map(summarize)
}

/**
 * Works out what a catalog sync must exchange. It compares the given parts (buckets) of the local catalog with
 * `theirs`, the peer's summary of the same parts. Returns the entries and departure notices to send to the peer, and
 * those to request from it.
 */
export function deltaOf(
  store: Store,
  buckets: Iterable<number>,
  theirs: readonly SummaryItem[],
  now: number,
  rules: AdmissionRules,
): Delta {
  const send: OutgoingStatement[] = []
  const want: WantedStatement[] = []
  const unseen = new Map(theirs.map((item) => [item.key, item]))
  for (const held of heldIn(store, buckets)) {
    const other = unseen.get(held.key)
    unseen.delete(held.key)
    const mine = summarize(held)
    const order = other === undefined ? 1 : compareStatementVersions(mine, other)
    // Send this node's version of the entry if it is newer than the peer's. Do so even if its date looks wrong by this
    // node's clock, because the peer checks the date against its own clock.
    if (order > 0) send.push({ statement: held.statement, withDetails: other?.details !== mine.details })
    if (other === undefined || !isAdmissible(other, now, rules)) continue
    const replacesMisdated = other.startedAt !== mine.startedAt && isFuture(mine, now, rules)
    if (order < 0 || replacesMisdated) want.push({ key: held.key, details: mine.details })
  }
  for (const other of unseen.values()) if (isAdmissible(other, now, rules)) want.push({ key: other.key, details: NO_DETAILS })
  return { send, want }
}

/**
 * Returns the catalog entries and departure notices that a peer has requested, as far as the store has them. An entry's
 * content is left out if the peer already has that content; only the entry's small signed part is then sent.
 */
export function statementsFor(store: Store, wanted: Iterable<WantedStatement>): OutgoingStatement[] {
  const parcels: OutgoingStatement[] = []
  for (const { key, details } of wanted) {
    const held = store.byKey(key)
    if (held !== undefined) parcels.push({ statement: held.statement, withDetails: detailsOf(held) !== details })
  }
  return parcels
}

export function detailsOf(held: Held | undefined): string {
  return held?.statement.head.details?.slice(0, ABBREVIATED_DIGITS) ?? NO_DETAILS
}

function isAdmissible(item: SummaryItem, now: number, rules: AdmissionRules): boolean {
  return admit(item, undefined, now, rules) === 'new'
}

function* heldIn(store: Store, buckets: Iterable<number>): Generator<Held> {
  for (const bucket of buckets) {
    for (const key of store.digest.keysIn(bucket)) yield store.byKey(key) as Held
  }
}
