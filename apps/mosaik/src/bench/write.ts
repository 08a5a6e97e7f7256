import type { Clock } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import type { CellWriter, Collection, Committed, MapWriter, OnceWriter, PriorityQueueWriter, SetWriter, VecWriter } from '@mosaik/node'
import type { Kind } from '../collections/kinds.ts'

export interface WriteSpeed {
  /** One at a time, ms. */
  readonly median: number
  /** Of a hundred, the slowest takes at least this, ms. */
  readonly p99: number
  /** With `together` under way. */
  readonly perSecond: number
}

/** Writes that are under way at a time in the second half. */
export const TOGETHER = 64
/** Nobody has this key. */
const NOBODYS = 'mosaik.bench 5d0f7b1c'

/** A write that goes through consensus like any other and changes nothing. */
const IDLE: Readonly<Record<Kind, (handle: never) => Promise<Committed<unknown>>>> = {
  map: (handle: MapWriter<unknown, unknown>) => handle.removeMany([NOBODYS]),
  vec: (handle: VecWriter<unknown>) => handle.truncate(Number.MAX_SAFE_INTEGER),
  set: (handle: SetWriter<unknown>) => handle.removeMany([NOBODYS]),
  cell: (handle: CellWriter<unknown>) => handle.compareExchange(NOBODYS, NOBODYS),
  once: (handle: OnceWriter<unknown>) => {
    if (!handle.isEmpty) return handle.write(NOBODYS)
    throw new MosaikError('ERR_INVALID_OPTION', 'a once without a value cannot be measured: the first write would decide it')
  },
  'priority-queue': (handle: PriorityQueueWriter<number, unknown, unknown>) => handle.removeMany([NOBODYS]),
}

/** Half of the time one write after the other, then many at once. */
export async function measureWrites(
  handle: Collection<unknown>,
  kind: Kind,
  clock: Clock,
  ms: number,
  signal: AbortSignal,
): Promise<WriteSpeed> {
  const write = (): Promise<Committed<unknown>> => IDLE[kind](handle as never)
  const times: number[] = []
  for (const end = clock.monotonic() + ms / 2; clock.monotonic() < end || times.length === 0;) {
    signal.throwIfAborted()
    const begun = clock.monotonic()
    await write()
    times.push(clock.monotonic() - begun)
  }
  const begun = clock.monotonic()
  let written = 0
  const writeOn = async (): Promise<void> => {
    for (; clock.monotonic() - begun < ms / 2; written++) {
      signal.throwIfAborted()
      await write()
    }
  }
  await Promise.all(Array.from({ length: TOGETHER }, writeOn))
  const perSecond = (written * 1_000) / (clock.monotonic() - begun)
  const sorted = times.toSorted((a, b) => a - b)
  const at = (part: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] as number
  return { median: at(0.5), p99: at(0.99), perSecond }
}
