// A *receipt* has the number and the outcomes of a session's last batch that has written, and commits with those writes. So a batch
// that arrives again, on any node, gets the same outcomes and does not run twice.
import type { TextStore } from './store.ts'

/** How long a receipt is kept at least, ms. A process repeats a batch for at most half of that. */
export const RECEIPT_MS: number = 20 * 60_000
/** Number of receipts whose age a new session checks. Sessions have random names, so about one in this many is overdue. */
const CHECKED = 8

type StoredReceipt = readonly [number: number, at: number, ...kept: unknown[]]

export function readReceipt(receipts: TextStore, session: string): { readonly number: number; readonly kept: readonly unknown[] } {
  const [number, , ...kept] = JSON.parse(receipts.guard(session) ?? '[0,0]') as StoredReceipt
  return { number, kept }
}

/** New sessions remove old receipts, because a `ttl` would cost each batch a further entry in the log. */
export function writeReceipt(receipts: TextStore, session: string, number: number, now: number, kept: readonly string[]): void {
  const scans = receipts.get(session) === undefined ? [{ after: session }, {}] : []
  for (const [other, text] of scans
    .values()
    .flatMap((options) => receipts.source.scan('', options))
    .take(CHECKED)) {
    if (receipts.writes.has(other) || (JSON.parse(text) as StoredReceipt)[1] + RECEIPT_MS > now) continue
    receipts.guard(other)
    receipts.remove(other)
  }
  receipts.set(session, `[${number},${now},${kept.join()}]`)
}
