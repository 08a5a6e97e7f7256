import type { ChildEvent } from './child.ts'

/** The last events that the processes printed. */
export interface FinalEvents {
  /** The `totals` event of each trader. */
  readonly traders: readonly ChildEvent[]
  /** The `state` event of each surviving matcher. */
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
      'a matcher has sums of its book that are broken',
    ],
    [acknowledged === sent, `${sent} were sent, ${acknowledged} acknowledged`],
    [of('instructions').every((count) => count === sent), `${sent} were sent, matchers accepted ${of('instructions').join(', ')}`],
    [told('rejected') === rejected, `the traders were told of ${told('rejected')} rejected, ${rejected} were`],
    [accepted === orders + cancelled + rejected, `${accepted} accepted, but ${orders} orders, ${cancelled} cancels, ${rejected} rejected`],
    [orders === open + filled + cancelled, `${orders} orders, but ${open} open, ${filled} filled, ${cancelled} cancelled`],
    [of('fills').every((count) => count === fillsSeen), `${fillsSeen} fills on the stream, ${of('fills').join(', ')} in the machines`],
    [
      texts('lotsBought').every((lots) => lots === lotsSeen),
      `${lotsSeen} lots on the stream, ${texts('lotsBought').join(', ')} in the machines`,
    ],
    [
      texts('notional').every((ticks) => ticks === notionalSeen),
      `${notionalSeen} ticks on the stream, ${texts('notional').join(', ')} in the machines`,
    ],
    [fills > 0, 'nothing was filled'],
    [number(outcome.observer, 'lost') === 0, `${number(outcome.observer, 'lost')} fills were lost`],
  ]
  return rules.filter(([holds]) => !holds).map(([, words]) => words)
}

export function number(fields: ChildEvent, name: string): number {
  const value = fields[name]
  return typeof value === 'number' ? value : 0
}
