import { deadline } from '@mosaik/core'
import { defineStream, MosaikError } from '@mosaik/node'
import type { Network, StreamDef } from '@mosaik/node'

/** What beacons consume and throw away. */
export const BENCH: StreamDef<Uint8Array> = defineStream<Uint8Array>('mosaik.bench')

const CONNECT_MS = 10_000
/** Time that the last item may take after the measurement has ended, ms. */
const STALL_MS = 10_000

export interface StreamSpeed {
  readonly consumers: number
  readonly items: number
  readonly bytes: number
  readonly seconds: number
}

/** Sends items for `ms` milliseconds, at the pace of the slowest consumer. Rejects with `ERR_UNREACHABLE` when no beacon connects, or one stops reading. */
export async function measureStream({ streams, discovery }: Network, size: number, ms: number, signal: AbortSignal): Promise<StreamSpeed> {
  const { clock, prng } = discovery.endpoint
  await using producer = streams.produce(BENCH, { lagging: 'wait' })
  const late = (): Error =>
    new MosaikError('ERR_UNREACHABLE', `no beacon has connected within ${CONNECT_MS / 1000} s; look with mosaik doctor`)
  await deadline(clock, CONNECT_MS, (within) => producer.when.online({ signal: within }), late, { signal })
  const item = prng.bytes(size)
  const begun = clock.monotonic()
  let items = 0
  const send = async (within: AbortSignal): Promise<void> => {
    for (; clock.monotonic() - begun < ms; items++) await producer.send(item, { signal: within })
  }
  const stalled = (): Error =>
    new MosaikError('ERR_UNREACHABLE', `a beacon has left or stopped reading after ${items} items; look with mosaik doctor`)
  await deadline(clock, ms + STALL_MS, send, stalled, { signal })
  const seconds = (clock.monotonic() - begun) / 1_000
  return { consumers: producer.consumers.length, items, bytes: items * size, seconds }
}
