import type { EntryKind } from '@mosaik/collections/internal'
import type { Clock } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { type Collection, defineStream, MosaikError, type Network, type StreamDef } from '@mosaik/node'
import { KIND_ADAPTERS } from '../data/collections/kinds.ts'

/**
 * The stream that `mosaik bench stream` sends on. Nodes that run `mosaik beacon` consume its items and discard them.
 */
export const BENCH: StreamDef<Uint8Array> = defineStream<Uint8Array>('mosaik.bench')

const CONNECT_MS = 10_000
/** Extra time allowed for sending the last item after the measurement period has ended, ms. */
const STALL_MS = 10_000

export interface StreamSpeed {
  readonly consumers: number
  readonly items: number
  readonly bytes: number
  readonly seconds: number
}

/**
 * Measures stream throughput by sending items for `ms` milliseconds, at the pace of the slowest consumer. Rejects with
 * `ERR_UNREACHABLE` if no `mosaik beacon` node connects, or if one stops reading.
 */
export async function measureStream({ streams, discovery }: Network, size: number, ms: number, signal: AbortSignal): Promise<StreamSpeed> {
  const { clock, prng } = discovery.endpoint
  await using ends = new AsyncDisposableStack()
  const producer = ends.adopt(streams.produce(BENCH, { lagging: 'wait' }), (opened) => opened.close({ timeout: STALL_MS, signal }))
  const late = (): Error =>
    new MosaikError('ERR_UNREACHABLE', `no "mosaik beacon" node has connected within ${CONNECT_MS / 1000} s; run mosaik doctor`)
  await deadline(clock, CONNECT_MS, (within) => producer.when.online({ signal: within }), late, { signal })
  const item = prng.bytes(size)
  const begun = clock.monotonic()
  let items = 0
  const send = async (within: AbortSignal): Promise<void> => {
    for (; clock.monotonic() - begun < ms; items++) await producer.send(item, { signal: within })
  }
  const stalled = (): Error =>
    new MosaikError('ERR_UNREACHABLE', `a "mosaik beacon" node has left or stopped reading after ${items} items; run mosaik doctor`)
  await deadline(clock, ms + STALL_MS, send, stalled, { signal })
  const seconds = (clock.monotonic() - begun) / 1_000
  return { consumers: producer.consumers.length, items, bytes: items * size, seconds }
}

export interface WriteSpeed {
  /** Median latency of sequential writes, ms. */
  readonly median: number
  /** The 99th percentile of the latency of sequential writes, ms. */
  readonly p99: number
  /** Throughput with `CONCURRENT_WRITES` writes in flight. */
  readonly perSecond: number
}

/** Number of writes in flight while throughput is measured. */
export const CONCURRENT_WRITES = 64

/**
 * Benchmarks writes for `ms` milliseconds. The first half measures latency with sequential writes. The second half
 * measures throughput with concurrent writes.
 */
export async function measureWrites(
  handle: Collection<unknown>,
  kind: EntryKind,
  clock: Clock,
  ms: number,
  signal: AbortSignal,
): Promise<WriteSpeed> {
  const write = (): Promise<unknown> => KIND_ADAPTERS[kind].noOp(handle)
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
  await Promise.all(Array.from({ length: CONCURRENT_WRITES }, writeOn))
  const perSecond = (written * 1_000) / (clock.monotonic() - begun)
  const sorted = times.toSorted((a, b) => a - b)
  const at = (part: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] as number
  return { median: at(0.5), p99: at(0.99), perSecond }
}
