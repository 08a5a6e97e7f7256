import { cbor, MosaikError } from '@mosaik/core'
import type { Codec } from '@mosaik/core'
import { defineCell, defineMap, defineStream, groupKey } from '@mosaik/node'
import type {
  CellReader,
  CellWriter,
  ConsensusOptions,
  Definition,
  GroupKey,
  JoinOptions,
  MapReader,
  MapWriter,
  StreamDef,
} from '@mosaik/node'
import { checkMarketName } from '../market/check-instruction.ts'
import * as z from 'zod/mini'
import type { Checksum } from '../market/checksum.ts'
import { commandCodec } from '../market/command-codec.ts'
import type { OpenOrder, TraderProgress } from '../market/queries.ts'
import type { Position } from '../market/totals.ts'
import type { Fill, TraderInstruction } from '../market/types.ts'

/**
 * Maximum length of each list in an `OrderBatch`: the orders and cancels in `instructions`, and the trader names in
 * `asks`.
 */
export const MAX_BATCH_ITEMS = 64

/** A batch from a trader process to the leader. One process may act for several traders. */
export interface OrderBatch {
  /** Id of the sending process, to which the leader addresses its report. */
  readonly client: string
  /**
   * Names of traders whose next expected sequence number is requested. The process needs that number before it can send
   * a trader's instructions. The maximum length is `MAX_BATCH_ITEMS`.
   */
  readonly asks: readonly string[]
  /** The orders and cancels to execute. The maximum length is `MAX_BATCH_ITEMS`. */
  readonly instructions: readonly TraderInstruction[]
}

export interface TraderStanding extends TraderProgress {
  readonly trader: string
  /** Checksum of the trader's instructions below `expected`. Absent if the leader knows none of them. */
  readonly checksum?: Checksum | undefined
}

/** The leader's acknowledgement to a trader process. Reports are cumulative, so a later one makes up for a lost one. */
export interface Report {
  readonly client: string
  /**
   * The progress of each trader that the receiving process has recently acted for. One trader process can act for
   * several traders. It acts for a trader by sending one of its orders or cancels, or by asking for its next sequence
   * number.
   */
  readonly standings: readonly TraderStanding[]
  /**
   * Whether the market ignored an instruction (an order or a cancel) because an earlier one of the same trader is
   * missing. The trader's process must then resend its instructions, starting at the sequence number that the market
   * expects.
   */
  readonly isGap: boolean
  /** Traders that were refused because the market has reached its limit of traders. */
  readonly refused: readonly string[]
}

/**
 * Consecutive trades (fills) that the leader publishes. A batch without trades only announces, through `next`, how many
 * trades exist.
 */
export interface FillBatch {
  readonly fills: readonly Fill[]
  /** Number of the oldest fill that can still be resent. */
  readonly first: number
  /** Number that the next fill will have. */
  readonly next: number
}

/** An observer's request that the leader resend fills, starting at the number `from`. */
export interface ReplayRequest {
  readonly from: number
}

/** Schema of a positive integer. It needs no upper bound, because `z.int()` accepts only safe integers. */
const POSITIVE = z.int().check(z.minimum(1))
const COUNT = z.int().check(z.minimum(0))

/** The leader consumes `Orders` and `ReplayRequests`, and produces `Reports` and `Fills`. */
export const Orders: StreamDef<OrderBatch> = defineStream<OrderBatch>('orderbook.orders', sentCodec())
export const Reports: StreamDef<Report> = defineStream<Report>('orderbook.reports', checkedOnReceipt(reportSchema()))
export const Fills: StreamDef<FillBatch> = defineStream<FillBatch>('orderbook.fills', checkedOnReceipt(publishedSchema()))
export const ReplayRequests: StreamDef<ReplayRequest> = defineStream<ReplayRequest>(
  'orderbook.fills.again',
  checkedOnReceipt(z.object({ from: POSITIVE })),
)

/**
 * Raft options of the market. They ensure that acknowledged orders are never lost: a single voter never bootstraps the
 * group, and voters never continue without a majority.
 *
 * Voters wait a second before bootstrapping. That lets them find each other and start a single Raft log, even on a busy
 * machine.
 */
export const CONSENSUS: ConsensusOptions = { preset: 'fast', minMembers: 2, bootstrapDelay: '1s', recoveryTimeout: 'never' }

export function marketKey(): GroupKey {
  return groupKey('mosaik.orderbook')
}

/** The tickets that a process requires of its peers, in the group, the streams and the views. It is empty in an open market. */
export type MarketAdmission = Pick<JoinOptions, 'requireTicket'>

export function marketOptions(admission: MarketAdmission = {}): JoinOptions {
  return { key: marketKey(), name: 'orderbook', consensus: CONSENSUS, ...admission }
}

/** The latest trade price of each trading pair, with the number of the trade (fill) that set it. */
export type Prices = Readonly<Record<string, { readonly price: number; readonly fill: number }>>

/**
 * The summary of one trader's open orders that the `Open` collection stores: their count, and a list of the oldest
 * ones.
 */
export interface OpenOrdersView {
  readonly count: number
  readonly oldest: readonly OpenOrder[]
}

const VIEW = { consensus: { preset: 'fast', minMembers: 2 } } as const

type Owner = readonly [trader: string, pair: string]
type Held = Omit<Position, 'pair'>

export interface ViewDefinitions {
  readonly Positions: Definition<MapReader<Owner, Held>, MapWriter<Owner, Held>>
  readonly LastPrices: Definition<CellReader<Prices>, CellWriter<Prices>>
  readonly Open: Definition<MapReader<string, OpenOrdersView>, MapWriter<string, OpenOrdersView>>
}

export function defineViews(admission: MarketAdmission = {}): ViewDefinitions {
  const options = { ...VIEW, ...admission }
  return {
    Positions: defineMap('orderbook.positions', undefined, options),
    LastPrices: defineCell('orderbook.prices', undefined, options),
    Open: defineMap('orderbook.open', undefined, options),
  }
}

/** Reports an event. Event names are stable. */
export type Emit = (event: string, fields?: Readonly<Record<string, unknown>>) => void

/**
 * Returns the codec of order batches. A batch is encoded as `[client, asks, command]`:
 * - `asks` lists the traders whose next sequence number the client requests.
 * - `command` holds the instructions (orders and cancels), in the same encoding as in the Raft log.
 *
 * Both the sender and the receiver validate the instructions.
 */
function sentCodec(): Codec<OrderBatch> {
  const command = commandCodec(MAX_BATCH_ITEMS)
  const plain = cbor<readonly [string, readonly string[], Uint8Array]>()
  return {
    encode: ({ client, asks, instructions }) => plain.encode([client, asks, command.encode(instructions)]),
    decode: (bytes) => {
      const [client, asks, packed] = plain.decode(bytes)
      const instructions = command.decode(packed)
      if ('refused' in instructions) throw new MosaikError('ERR_INVALID_DATUM', instructions.refused)
      if (typeof client !== 'string') throw new MosaikError('ERR_INVALID_DATUM', 'order batch: the field "client" must be a string')
      if (!Array.isArray(asks) || asks.length > MAX_BATCH_ITEMS)
        throw new MosaikError('ERR_INVALID_DATUM', `order batch: the field "asks" must be a list of at most ${MAX_BATCH_ITEMS} traders`)
      for (const trader of asks) checkMarketName('trader', trader)
      return { client, asks, instructions }
    },
  }
}

/**
 * Returns a codec that validates only when decoding. A plain schema would also validate when sending, which doubles the
 * cost of sending fills.
 */
function checkedOnReceipt<T>(schema: z.ZodMiniType<T>): Codec<T> {
  const plain = cbor<T>()
  return {
    encode: plain.encode,
    decode: (bytes) => schema.parse(plain.decode(bytes)),
  }
}

function reportSchema() {
  const names = z.readonly(z.array(z.string()))
  const checksum = z.optional(z.object({ from: POSITIVE, crc: COUNT }))
  const standing = z.object({ trader: z.string(), expected: POSITIVE, rejected: COUNT, checksum })
  return z.object({ client: z.string(), standings: z.readonly(z.array(standing)), isGap: z.boolean(), refused: names })
}

/**
 * Returns the schema of a `FillBatch`, a batch of trades (fills). The schema requires the fills to have consecutive
 * numbers. If it accepted a batch with a gap, the observer that receives the batch would request the missing fills
 * forever.
 */
function publishedSchema() {
  const id = z.object({ trader: z.string(), sequence: POSITIVE })
  const fill = z.object({
    number: POSITIVE,
    pair: z.string(),
    price: POSITIVE,
    quantity: POSITIVE,
    buyer: id,
    seller: id,
    taker: z.enum(['buy', 'sell']),
  })
  const follow = (fills: readonly Fill[]): boolean => fills.every(({ number }, i) => number === (fills[0] as Fill).number + i)
  return z.object({
    fills: z.array(fill).check(z.refine(follow, 'the fills of a batch must have consecutive numbers')),
    first: POSITIVE,
    next: POSITIVE,
  })
}
