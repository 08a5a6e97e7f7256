import { type AdmissionRules, admit, isFuture } from '../catalog/admission.ts'
import { compareStatementVersions, type Statement } from '../catalog/statement.ts'
import type { Held, Store } from '../catalog/store.ts'

/** Hex digits of the abbreviated digests in a summary. */
export const ABBREVIATED_DIGITS = 16
/** Stands for the details of someone who has departed, or of whom nothing is known. */
const NO_DETAILS = '0'.repeat(ABBREVIATED_DIGITS)

/** One statement, in brief: enough to decide who has the newer one and whether its details must travel. */
export interface SummaryItem {
  readonly key: string
  readonly startedAt: number
  readonly updatedAt: number
  /** First digits of the statement's id. */
  readonly id: string
  /** First digits of the digest of its details. */
  readonly details: string
}

/** Someone whose statement is asked for, and the details that are here already. */
export interface WantedStatement {
  readonly key: string
  readonly details: string
}

/** A statement to send, with or without its details. */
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

/** Everything in these buckets, in brief. */
export function summaryOf(store: Store, buckets: Iterable<number>): SummaryItem[] {
  return [...heldIn(store, buckets)].map(summarize)
}

/** What the other side lacks and what it has that is newer, given its summary of these buckets. */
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
    // A statement that is misdated by this node's clock is still sent, since the other node judges it by its own.
    if (order > 0) send.push({ statement: held.statement, withDetails: other?.details !== mine.details })
    if (other === undefined || !isAdmissible(other, now, rules)) continue
    const replacesMisdated = other.startedAt !== mine.startedAt && isFuture(mine, now, rules)
    if (order < 0 || replacesMisdated) want.push({ key: held.key, details: mine.details })
  }
  for (const other of unseen.values()) if (isAdmissible(other, now, rules)) want.push({ key: other.key, details: NO_DETAILS })
  return { send, want }
}

/** What can be answered to someone who asks for these. */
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
