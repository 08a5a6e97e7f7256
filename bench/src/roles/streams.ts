import { createNetwork, defineStream } from '@mosaik/node'
import type { Codec, Network, StreamDef } from '@mosaik/node'

/**
 * Passes the 256 bytes of an item through unchanged. In a latency measurement, the first eight hold the sending time.
 */
const bytes: Codec<Uint8Array> = { encode: (value) => value, decode: (value) => value, zeroCopy: true }

export interface Order {
  readonly id: number
  readonly at: number
  readonly symbol: string
  readonly side: string
  readonly price: number
  readonly quantity: number
  readonly trader: string
  readonly note: string
}

export const Bytes: StreamDef<Uint8Array> = defineStream('bench.bytes', bytes)
/** A stream of objects whose CBOR is 256 bytes long. */
export const Orders: StreamDef<Order> = defineStream('bench.orders')

export const start = (listen: string | readonly string[], bootstrap: readonly string[]): Promise<Network> =>
  createNetwork('bench', { listen: [listen].flat(), discovery: { bootstrap } })

/** Buffer size in items. It equals the 2 MiB that a raw byte stream may have in flight. */
export const BUFFER_SIZE = 8192
