import type { PeerId } from '@mosaik/core'
import { routeOf } from '../../src/monitor/streams.ts'
import type { PageState } from '../../src/ui/types.ts'

/**
 * A stream or a function, in the form in which the map draws both. A function is drawn like a stream whose items are
 * its calls: its callers are the producers, its handlers the consumers, and its failed calls the dropped items.
 */
export interface Conduit {
  readonly kind: 'stream' | 'function'
  readonly id: string
  readonly producers: readonly { readonly peerId: string }[]
  readonly consumers: readonly { readonly peerId: string }[]
  readonly total: { readonly items: number } | undefined
  readonly edges: readonly {
    readonly from: PeerId
    readonly to: PeerId
    readonly isConnected: boolean
    readonly rate: { readonly items: number; readonly dropped: number } | undefined
  }[]
}

export function conduitsOf({ streams, functions }: Pick<PageState, 'streams' | 'functions'>): readonly Conduit[] {
  return [
    ...streams.map((stream): Conduit => ({
      ...stream,
      kind: 'stream',
      edges: stream.edges.map((edge) => {
        const lately = stream.loss === 'ongoing' ? stream.recent?.routes[routeOf(edge)] : undefined
        return { ...edge, rate: edge.rate && { items: edge.rate.items, dropped: lately ?? edge.rate.dropped } }
      }),
    })),
    ...functions.map(({ id, callers, handlers, total, edges, isFailing, recent }): Conduit => ({
      kind: 'function',
      id,
      producers: callers,
      consumers: handlers,
      total: total && { items: total.calls },
      edges: edges.map(({ from, to, rate }) => ({
        from,
        to,
        isConnected: true,
        rate: rate && { items: rate.calls, dropped: isFailing ? (recent?.routes[routeOf({ from, to })] ?? rate.failed) : 0 },
      })),
    })),
  ]
}
