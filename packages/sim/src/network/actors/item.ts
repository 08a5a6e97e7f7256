import { cbor } from '@mosaik/core'
import type { Codec } from '@mosaik/core'

/**
 * The item type of the simulated streams. `run` is the id of the producer that sent the item, and `seq` is the item's
 * sequence number at that producer.
 */
export interface StreamItem {
  readonly run: number
  readonly seq: number
  readonly kind: 'a' | 'b' | 'c'
  /** An integer from 0 to 99. */
  readonly price: number
  readonly pad: Uint8Array
}

/**
 * Returns a codec that calls `notify` whenever it encodes or decodes an item. An item is decoded exactly when it
 * reaches its consumer, so `onDecode` tells the simulator the moment of arrival.
 */
export function observingCodec(notify: {
  readonly onEncode?: (item: StreamItem) => void
  readonly onDecode?: (item: StreamItem) => void
}): Codec<StreamItem> {
  const inner = cbor<StreamItem>()
  return {
    encode: (item) => {
      notify.onEncode?.(item)
      return inner.encode(item)
    },
    decode: (bytes) => {
      const item = inner.decode(bytes)
      notify.onDecode?.(item)
      return item
    },
  }
}
