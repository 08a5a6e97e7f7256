import { type AdmissionRules, admit, isFuture } from '../catalog/admission.ts'
import { compareStatementVersions, type Statement } from '../catalog/statement.ts'
import type { Held, Store } from '../catalog/store.ts'

/** Length of the abbreviated digests in a summary, in hex digits. */
export const ABBREVIATED_DIGITS = 16
/** Placeholder for the digest of an entry's content, used for a peer that has left or is unknown. */
const NO_DETAILS = '0'.repeat(ABBREVIATED_DIGITS)

/**
 * A summary of one peer's entry or departure. It suffices to decide which side of a sync has the newer version, and
 * whether the entry's content must be sent.
 */
export interface SummaryItem {
  readonly key: string
  readonly startedAt: number
  readonly updatedAt: number
  /** The first digits of the id that identifies this version of the peer's entry or departure. */
  readonly id: string
  /** First digits of the digest of the entry's content. */
  readonly details: string
}

/**
 * A request for a peer's signed entry. It includes the digest of the content that the requester already has, so that
 * this content need not be sent again.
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

/** Summarizes every entry and departure in the given buckets of the catalog digest. */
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
 * Returns the requested entries and departures that the store has. Content that the requester already has is omitted.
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
