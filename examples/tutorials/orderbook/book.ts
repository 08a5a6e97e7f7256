/** The price is in cents and the quantity in pieces. With integers, every member calculates the same result. */
export interface Order {
  readonly trader: string
  readonly side: 'buy' | 'sell'
  readonly price: number
  readonly quantity: number
}

export interface Fill {
  readonly buyer: string
  readonly seller: string
  readonly price: number
  readonly quantity: number
}

/** A state machine. Its state is the list of open orders, oldest first. */
export function orderBook() {
  let open: readonly Order[] = [] // replaced, never changed: a snapshot must stay as it is

  /** Returns the open order to match a new one with: the best price first, then the oldest. */
  function bestFor({ side, price }: Order): Order | undefined {
    const sign = side === 'buy' ? 1 : -1 // buyers want the lowest price, sellers the highest
    const matching = open.filter((other) => other.side !== side && sign * other.price <= sign * price)
    return matching.toSorted((one, other) => sign * (one.price - other.price))[0]
  }

  return {
    name: 'tutorial.orderbook',

    /** Matches a new order against the open ones. Its remainder becomes an open order. */
    apply(order: Order): readonly Fill[] {
      const fills: Fill[] = []
      let left = order.quantity
      for (let best = bestFor(order); left > 0 && best !== undefined; best = bestFor(order)) {
        const quantity = Math.min(left, best.quantity)
        const [buyer, seller] = order.side === 'buy' ? [order.trader, best.trader] : [best.trader, order.trader]
        fills.push({ buyer, seller, price: best.price, quantity })
        left -= quantity
        const rest = { ...best, quantity: best.quantity - quantity }
        open = open.flatMap((other) => (other !== best ? [other] : rest.quantity > 0 ? [rest] : []))
      }
      if (left > 0) open = [...open, { ...order, quantity: left }]
      return fills
    },

    query: (side: Order['side']) => open.filter((order) => order.side === side),
    snapshot: () => open,
    install: (orders: readonly Order[]) => void (open = orders),
  }
}
