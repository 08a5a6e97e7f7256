import { type Clock, MosaikError, sleep } from '@mosaik/core'
import { abortable } from '@mosaik/core/internal'
import type { Consumer } from '@mosaik/node'
import type { TraderInstruction } from '../market/types.ts'
import type { LeaderLine } from './leader-line.ts'
import { MAX_BATCH_ITEMS, type OrderBatch, type Report } from './protocol.ts'
import { type AsyncSource, ReadAhead } from './read-ahead.ts'
import { SendWindow } from './send-window.ts'
import { SkipCheck } from './skip-check.ts'

export interface TraderTotals {
  /**
   * Number of distinct instructions (orders and cancels) that this process has sent or is about to send. Instructions
   * that the market already had are not sent, and are counted in `takenBefore` instead.
   */
  readonly sent: number
  /** Number of sent instructions that the market has acknowledged. */
  readonly acknowledged: number
  /**
   * Number of instructions that the market acknowledged but rejected. It rejects an order that exceeds a limit, and a
   * cancel whose order is no longer in the book.
   */
  readonly rejected: number
  /**
   * Number of instructions that were not sent, because the market already had one with the same trader and sequence.
   */
  readonly takenBefore: number
  /** Number of instructions that were sent again. */
  readonly repeated: number
  /** Time since sending began, in seconds. */
  readonly seconds: number
}

export interface SenderOptions {
  readonly clock: Clock
  readonly client: string
  readonly source: AsyncSource<TraderInstruction>
  /** Maximum number of instructions to send per second. */
  readonly rate: number
  readonly onSend: (instructions: readonly TraderInstruction[]) => void
}

const WINDOW = 2_048
const TICK_MS = 5
/** Time without any acknowledgement after which waiting instructions are resent, ms. */
const RESEND_AFTER_MS = 1_000
const ACK_TIMEOUT_MS = 60_000

/** Sends a source's instructions, and resends those that are not acknowledged. */
export class OrderSender {
  readonly #options: SenderOptions
  readonly #skips = new SkipCheck()
  readonly #window = new SendWindow(WINDOW, (instruction) => this.#skips.skip(instruction))
  /** Whether the source has produced at least one instruction. */
  #hasWork = false
  #startedAt: number | undefined
  #progressAt = 0
  #rewoundAt = 0
  #read = 0
  /**
   * Peer ids of the nodes that currently consume this node's orders. Only the leader consumes orders, so a change means
   * a new leader. The unacknowledged instructions must then be resent.
   */
  #takers = ''
  /**
   * The leader's last report of a gap, that is, of a missing instruction. It is stored as the JSON of the report's
   * `standings`, which hold the sequence numbers that the leader expected.
   *
   * The leader repeats such a report for every batch that was already in flight. This sender ignores a report that
   * equals the stored one, so that each gap causes only one resend.
   */
  #gap = ''

  constructor(options: SenderOptions) {
    this.#options = options
  }

  get totals(): TraderTotals {
    const { acknowledged, rejected, takenBefore, repeated } = this.#window
    const seconds = this.#startedAt === undefined ? 0 : (this.#now - this.#startedAt) / 1000
    return { sent: this.#sent, acknowledged, rejected, takenBefore, repeated, seconds: Math.round(seconds * 1000) / 1000 }
  }

  /** Number of the instructions in `takenBefore` that could not be compared with those that the market has taken. */
  get unchecked(): number {
    return this.#skips.unchecked
  }

  /**
   * Sends until every instruction is acknowledged. If the source throws, rejects with its error once all earlier
   * instructions are acknowledged.
   */
  async send(orders: LeaderLine<OrderBatch>, signal: AbortSignal): Promise<void> {
    const { clock, client, onSend } = this.#options
    const source = new ReadAhead(this.#options.source, WINDOW)
    try {
      // Start reading before waiting for the market, so that an unreadable source fails at once, even if no market is
      // running.
      await abortable(source.begun, signal)
      this.#progressAt = this.#rewoundAt = this.#now
      this.#hasWork = !source.isOver()
      if (!this.#hasWork) return
      await orders.online(signal)
      this.#startedAt = this.#progressAt = this.#rewoundAt = this.#now
      while (this.#window.waiting > 0 || !source.isOver()) {
        this.#fill(source)
        this.#checkTakers(orders)
        this.#checkSilence()
        for (;;) {
          this.#skips.assertSame()
          const [asks, instructions] = [this.#window.asks(MAX_BATCH_ITEMS), this.#window.next(MAX_BATCH_ITEMS)]
          if (asks.length === 0 && instructions.length === 0) break
          onSend(instructions)
          await orders.send({ client, asks, instructions }, signal)
        }
        await sleep(clock, TICK_MS, { signal })
      }
      this.#skips.assertComplete()
    } finally {
      source.stop()
    }
  }

  async listen(reports: Consumer<Report>, signal: AbortSignal): Promise<void> {
    for (;;) {
      const { standings, isGap, refused } = await reports.receive({ signal })
      for (const standing of standings) this.#skips.learn(standing)
      if (this.#window.acknowledge(standings) > 0) this.#progressAt = this.#now
      if (refused.length > 0) throw new MosaikError('ERR_TRADER_LIMIT', `the market cannot admit another trader: ${refused.join()}`)
      const gap = JSON.stringify(standings)
      if (!isGap || gap === this.#gap) continue
      this.#gap = gap
      this.#rewind()
    }
  }

  /**
   * Watches for a stalled market. Rejects with `ERR_TIMEOUT` if instructions are pending and none is acknowledged for
   * `ACK_TIMEOUT_MS`. The timeout also runs while no leader is consuming orders.
   */
  async watch(orders: LeaderLine<OrderBatch>, signal: AbortSignal): Promise<void> {
    for (;;) {
      await sleep(this.#options.clock, RESEND_AFTER_MS, { signal })
      const waits = this.#window.waiting > 0 || (this.#hasWork && this.#startedAt === undefined)
      if (!waits || this.#now - this.#progressAt <= ACK_TIMEOUT_MS) continue
      const why = orders.consumers.length === 0 ? 'no matcher takes orders' : `${this.#window.waiting} instructions are waiting`
      throw new MosaikError('ERR_TIMEOUT', `the market acknowledged no instruction for ${ACK_TIMEOUT_MS / 1000} s: ${why}`)
    }
  }

  get #now(): number {
    return this.#options.clock.monotonic()
  }

  get #sent(): number {
    return this.#read - this.#window.takenBefore
  }

  /** Moves instructions from the source into the send window, until the rate limit is reached or the window is full. */
  #fill(source: ReadAhead<TraderInstruction>): void {
    const due = ((this.#now - (this.#startedAt as number)) / 1000) * this.#options.rate
    while (this.#sent < due && this.#window.room > 0) {
      const instruction = source.take()
      if (instruction === undefined) return
      if (this.#window.waiting === 0) this.#progressAt = this.#now
      this.#window.add(instruction)
      this.#read++
    }
  }

  #checkTakers({ consumers }: LeaderLine<OrderBatch>): void {
    const takers = consumers.map(({ peerId }) => peerId).join()
    if (takers === '' || takers === this.#takers) return
    this.#takers = takers
    this.#rewind()
  }

  #checkSilence(): void {
    if (this.#window.waiting === 0) return
    if (this.#now - Math.max(this.#progressAt, this.#rewoundAt) > RESEND_AFTER_MS) this.#rewind()
  }

  #rewind(): void {
    this.#window.rewind()
    this.#rewoundAt = this.#now
  }
}
