import type { ChildEvent } from './child.ts'

/** The last events that the processes printed. */
export interface FinalEvents {
  /** The `totals` event of each trader. */
  readonly traders: readonly ChildEvent[]
  /** The `state` event of each surviving matcher (a process that replicates the order book). */
  readonly matchers: readonly ChildEvent[]
  /** The observer's last `status` event. */
  readonly observer: ChildEvent
}

/** The totals that the demo compares at the end. */
export interface Sums {
  readonly sent: number
  readonly accepted: number
  readonly orders: number
  readonly open: number
  readonly filled: number
  readonly cancelled: number
  readonly rejected: number
  readonly fills: number
  readonly fillsSeen: number
  /**
   * Total quantity (`lotsSeen`) and value in price ticks (`notionalSeen`) of the trades that the observer received.
   * Both are strings, because they can exceed 2⁵³.
   */
  readonly lotsSeen: string
  readonly notionalSeen: string
  /** Number of matchers whose state was compared. `states` is the number of distinct states among them. */
  readonly replicas: number
  readonly states: number
  /** Number of instructions that were sent again. The market applied each only once. */
  readonly repeated: number
}

export function sumsOf({ traders, matchers, observer }: FinalEvents): Sums {
  const add = (name: string): number => traders.reduce((sum, fields) => sum + number(fields, name), 0)
  const [state = {}] = matchers
  return {
    sent: add('sent'),
    accepted: number(state, 'instructions'),
    orders: number(state, 'orders'),
    open: number(state, 'ordersOpen'),
    filled: number(state, 'ordersFilled'),
    cancelled: number(state, 'ordersCancelled'),
    rejected: number(state, 'rejected'),
    fills: number(state, 'fills'),
    fillsSeen: number(observer, 'fills'),
    lotsSeen: String(observer['lots']),
    notionalSeen: String(observer['notional']),
    replicas: matchers.length,
    states: new Set(matchers.map(({ digest }) => digest)).size,
    repeated: add('repeated'),
  }
}

/** Returns a description of each consistency check that fails. */
export function failedChecks(outcome: FinalEvents): string[] {
  const { sent, accepted, orders, open, filled, cancelled, rejected, fills, fillsSeen, lotsSeen, notionalSeen, replicas, states } =
    sumsOf(outcome)
  const told = (name: string): number => outcome.traders.reduce((sum, fields) => sum + number(fields, name), 0)
  const acknowledged = told('acknowledged')
  const isTold = (name: string): boolean => outcome.matchers.every((fields) => fields[name] !== undefined)
  const texts = (name: string): string[] => outcome.matchers.map((fields) => String(fields[name]))
  const of = (name: string): number[] => outcome.matchers.map((fields) => number(fields, name))
  const rules: readonly (readonly [holds: boolean, words: string])[] = [
    [states === 1 && isTold('digest'), `${replicas} matchers have ${states} different states`],
    [
      outcome.matchers.every(({ broken }) => Array.isArray(broken) && broken.length === 0),
      'the order book of a matcher violates an accounting invariant',
    ],
    [acknowledged === sent, `${sent} instructions were sent, but ${acknowledged} were acknowledged`],
    [
      of('instructions').every((count) => count === sent),
      `${sent} instructions were sent, but the matchers accepted ${of('instructions').join(', ')}`,
    ],
    [told('rejected') === rejected, `the traders counted ${told('rejected')} rejected instructions, but the market rejected ${rejected}`],
    [
      accepted === orders + cancelled + rejected,
      `${accepted} accepted instructions are not the sum of ${orders} orders, ${cancelled} cancels and ${rejected} rejections`,
    ],
    [
      orders === open + filled + cancelled,
      `${orders} orders are not the sum of ${open} open, ${filled} filled and ${cancelled} cancelled ones`,
    ],
    [
      of('fills').every((count) => count === fillsSeen),
      `${fillsSeen} fills on the stream, but ${of('fills').join(', ')} in the matchers' order books`,
    ],
    [
      texts('lotsBought').every((lots) => lots === lotsSeen),
      `${lotsSeen} lots on the stream, but ${texts('lotsBought').join(', ')} in the matchers' order books`,
    ],
    [
      texts('notional').every((ticks) => ticks === notionalSeen),
      `${notionalSeen} ticks on the stream, but ${texts('notional').join(', ')} in the matchers' order books`,
    ],
    [fills > 0, 'no order was filled'],
    [number(outcome.observer, 'lost') === 0, `${number(outcome.observer, 'lost')} fills were lost`],
  ]
  return rules.filter(([holds]) => !holds).map(([, words]) => words)
}

export function number(fields: ChildEvent, name: string): number {
  const value = fields[name]
  return typeof value === 'number' ? value : 0
}
