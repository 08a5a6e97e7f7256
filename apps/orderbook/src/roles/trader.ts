import { sleep } from '@mosaik/core'
import type { Network } from '@mosaik/node'
import type { TraderInstruction } from '../market/types.ts'
import { LeaderLine } from './leader-line.ts'
import { Orders, Reports } from './protocol.ts'
import type { MarketAdmission, Emit } from './protocol.ts'
import type { AsyncSource } from './read-ahead.ts'
import { OrderSender } from './sender.ts'
import type { TraderTotals } from './sender.ts'
import { untilOneEnds } from './until-one-ends.ts'

export interface TraderOptions {
  readonly network: Network
  readonly admission?: MarketAdmission
  /**
   * The instructions to send. The trader reads the source only once, and reads up to 2 048 instructions before it needs
   * them. `generated` and `fromFile` create such sources.
   */
  readonly source: AsyncSource<TraderInstruction>
  /** Instructions per second. Default: as fast as the market accepts them. */
  readonly rate?: number
  readonly signal: AbortSignal
  /** Receives the event `status` twice a second. */
  readonly emit: Emit
  /** Receives each batch just before it is sent, including resent ones. */
  readonly onSend?: (instructions: readonly TraderInstruction[]) => void
  /**
   * Receives the totals when the trader ends, also after an error or an abort. `unchecked` is the number of skipped instructions
   * that could not be compared with those that the market has taken.
   */
  readonly onEnd?: (totals: TraderTotals, unchecked: number) => void
}

const STATUS_MS = 500

/**
 * Sends the instructions (orders and cancels) from `options.source` to the market, and resolves when the market has
 * acknowledged them all. Each instruction is resent until it is acknowledged, but the market applies it only once.
 *
 * An instruction is skipped if the market already has one with the same trader and sequence number. A skipped
 * instruction still counts in the returned totals.
 *
 * Rejects with:
 * - `ERR_TIMEOUT` after 60 s of waiting without any acknowledgement;
 * - `ERR_OTHER_ORDERS` if a trader's skipped instructions are not all those that the market has taken;
 * - `ERR_TRADER_LIMIT` if the market cannot take another trader;
 * - the error that `options.source` throws, but only once all earlier instructions are acknowledged;
 * - the signal's reason on abort.
 */
export async function runTrader(options: TraderOptions): Promise<TraderTotals> {
  const { network, admission, source, rate = Number.POSITIVE_INFINITY, signal, emit, onSend = () => {} } = options
  const { clock } = network.discovery.endpoint
  const client = network.local.id
  const sender = new OrderSender({ clock, client, source, rate, onSend })
  await using orders = new LeaderLine(network, Orders, admission)
  await using reports = network.streams.consume(Reports, { ...admission, where: { client } })
  await untilOneEnds(
    signal,
    (over) => sender.send(orders, over),
    (over) => sender.listen(reports, over),
    (over) => sender.watch(orders, over),
    async (over) => {
      for (;;) {
        emit('status', { ...sender.totals })
        await sleep(clock, STATUS_MS, { signal: over })
      }
    },
  ).finally(() => options.onEnd?.(sender.totals, sender.unchecked))
  return sender.totals
}
