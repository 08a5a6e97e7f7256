import type { PriceTime } from './book-side.ts'
import type { Side } from './types.ts'

/**
 * The kinds of item in a snapshot of the market. An item's key starts with its kind, so the items are sorted in this
 * order. An item refers only to items of earlier kinds: for example, an order refers to an account.
 */
export const KIND = { market: 0, trader: 1, account: 2, order: 3, fill: 4 } as const

const MAX_PRICE = Number.MAX_SAFE_INTEGER
const LONGEST = 20
const ORDER = { pair: 1, side: 3, price: 4, arrival: 12 } as const

/** The position of an order in the market: pair, side, price and arrival. */
export interface OrderPlace extends PriceTime {
  readonly pair: number
  readonly side: Side
}

export const MARKET_KEY: Uint8Array = Uint8Array.of(KIND.market)

/** Returns the key of a trader, account or fill, which are identified by number. */
export function numberedKey(kind: number, number: number): Uint8Array {
  const key = Buffer.alloc(9)
  key[0] = kind
  key.writeBigUInt64BE(BigInt(number), 1)
  return key
}

export function numberOfKey(key: Uint8Array): number {
  return Number(view(key).getBigUint64(1))
}

/** Returns the key of an order. Keys sort as the book does: the best price first, then the earliest arrival. */
export function orderKey({ pair, side, price, arrival }: OrderPlace): Uint8Array {
  const key = Buffer.alloc(LONGEST)
  key[0] = KIND.order
  key.writeUInt16BE(pair, ORDER.pair)
  key[ORDER.side] = side === 'buy' ? 0 : 1
  key.writeBigUInt64BE(BigInt(side === 'buy' ? MAX_PRICE - price : price), ORDER.price)
  key.writeBigUInt64BE(BigInt(arrival), ORDER.arrival)
  return key
}

export function placeOfKey(key: Uint8Array): OrderPlace {
  const fields = view(key)
  const side = fields.getUint8(ORDER.side) === 0 ? 'buy' : 'sell'
  const price = Number(fields.getBigUint64(ORDER.price))
  return {
    pair: fields.getUint16(ORDER.pair),
    side,
    price: side === 'buy' ? MAX_PRICE - price : price,
    arrival: Number(fields.getBigUint64(ORDER.arrival)),
  }
}

/**
 * Converts the key at which an iteration over a snapshot starts to the fixed length `LONGEST`, the maximum length of
 * any key. A shorter key is padded with zeros, and a longer one is truncated.
 *
 * An iteration that starts at the converted key still finds every key at or after the original one.
 */
export function padKey(key: Uint8Array): Uint8Array {
  const full = new Uint8Array(LONGEST)
  full.set(key.subarray(0, LONGEST))
  return full
}

function view(key: Uint8Array): DataView {
  return new DataView(key.buffer, key.byteOffset, key.byteLength)
}
