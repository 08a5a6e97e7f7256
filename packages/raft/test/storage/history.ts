import assert from 'node:assert/strict'
import { MosaikError } from '@mosaik/core'
import { seededPrng } from '@mosaik/core'
import type { LogStore, SnapshotMark } from '../../src/storage/types.ts'
import { assertSame, PlainLog } from '../../src/testing/log-store/plain-log.ts'

/** The state of the log after one write. */
interface Moment {
  readonly plain: PlainLog
  readonly snapshot: Omit<SnapshotMark, 'meta'> | undefined
}

/** Records all writes to a store, and which of them were acknowledged. */
export class History {
  readonly moments: Moment[] = [{ plain: new PlainLog(), snapshot: undefined }]
  /** Number of the last acknowledged moment. */
  acknowledged = 0
  failure: unknown

  get now(): Moment {
    return this.moments.at(-1) as Moment
  }

  /** Applies a change to a copy of the reference log, and records the result as the next moment. */
  record(change: (plain: PlainLog) => Promise<unknown>, snapshot: Moment['snapshot'] = this.now.snapshot): Promise<void> {
    const plain = this.now.plain.copy()
    const done = change(plain)
    const number = this.moments.push({ plain, snapshot }) - 1
    return done.then(
      () => void (this.acknowledged = Math.max(this.acknowledged, number)),
      (error: unknown) => void (this.failure ??= error),
    )
  }

  /** Continues from the state of a reopened store, and discards all later moments. */
  async goOn(store: LogStore): Promise<void> {
    this.moments.length = (await this.assertShownBy(store)) + 1
    this.acknowledged = this.moments.length - 1
    this.failure = undefined
  }

  /** Asserts that a store shows the last acknowledged moment or a later one. Returns that moment's number. */
  async assertShownBy(store: LogStore, from: number = this.acknowledged): Promise<number> {
    let mismatch: unknown
    for (let number = this.moments.length - 1; number >= from; number--) {
      const { plain, snapshot } = this.moments[number] as Moment
      // A failed assertion is slow. The earliest moment is always compared, for its message.
      if (number > from && (store.last.index !== plain.last.index || store.last.term !== plain.last.term)) continue
      try {
        await assertSame(store, plain)
        assert.deepEqual(store.snapshot && { at: store.snapshot.at, chunks: store.snapshot.chunks, bytes: store.snapshot.bytes }, snapshot)
        return number
      } catch (error) {
        mismatch = error
      }
    }
    throw mismatch
  }
}

/** Runs a workload with every kind of call, some of them overlapping. It stops at the first failure. */
export async function work(store: LogStore, history: History, seed: string, { steps = 40, large = false } = {}): Promise<void> {
  const prng = seededPrng(seed)
  const below = (limit: number): number => Math.floor(prng.float() * limit)
  let under: Promise<unknown>[] = []
  for (let step = 1; step <= steps && history.failure === undefined; step++) {
    const { before, last } = history.now.plain
    const choice = below(12)
    if (choice === 0) {
      const upTo = before.index + below(last.index - before.index + 1)
      under.push(history.record((plain) => (plain.prune(upTo), store.prune(upTo))))
    } else if (choice === 1) {
      await Promise.all(under)
      const at = { term: step, index: step }
      const chunks = [prng.bytes(below(900)), prng.bytes(below(900))]
      const also = { hardState: prng.bytes(8) }
      const saved = { at, chunks: 2, bytes: Buffer.concat(chunks).length }
      under.push(history.record((plain) => (plain.write(also), store.saveSnapshot({ at, chunks }, also)), saved))
      await Promise.all(under)
    } else {
      under.push(
        history.record((plain) => {
          const truncateFrom = before.index + 1 + below(last.index - before.index + 1)
          const change = { ...(choice < 4 && { truncateFrom }), ...(choice < 8 && { hardState: prng.bytes(below(40)) }) }
          plain.write(change)
          const entries = plain.next(below(5), step, large && below(30) === 0 ? 70_000 : below(400))
          plain.write({ entries })
          return store.write({ ...change, entries })
        }),
      )
    }
    if (prng.float() < 0.6) {
      await Promise.all(under)
      under = []
    }
  }
  await Promise.all(under)
}

export function isTyped(error: unknown): boolean {
  return MosaikError.is(error, 'ERR_STORAGE') || MosaikError.is(error, 'ERR_CLOSED')
}
