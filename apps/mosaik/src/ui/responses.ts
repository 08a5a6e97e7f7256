import type { Clock, PeerId, StreamId, Watch } from '@mosaik/core'
import type { Network } from '@mosaik/node'
import type { Overview } from '../monitor/index.ts'
import type { Shelf } from './collection-cache.ts'
import { editIn, writeEdit } from './edit.ts'
import { type PageEvent, valuesOf } from './events.ts'
import { pictureOf } from './page-state.ts'
import { peek } from './peek.ts'
import type { Answers } from './routes.ts'
import { follow, queryOf } from './rows.ts'
import type { Trends } from './trends.ts'

export interface View {
  /** As the page calls the network. */
  readonly network: string
  readonly canWrite: boolean
  readonly overview: Watch<Overview>
  readonly trends: Trends
  readonly clock: Clock
}

/** What the page shows of the overview. */
export function overviewAnswers({ network, canWrite, overview, trends, clock }: View): Pick<Answers, 'events' | 'values'> {
  let drawn: { readonly of: Overview; readonly event: PageEvent } | undefined
  /** The same for all who look. */
  const draw = (now: Overview): PageEvent => {
    if (drawn?.of === now) return drawn.event
    const picture = pictureOf(now, { network, canWrite, now: clock.now(), trends })
    drawn = { of: now, event: { name: 'picture', json: JSON.stringify(picture) } }
    return drawn.event
  }
  return {
    events: {
      async *overview(_, signal) {
        for await (const now of valuesOf(overview, { signal })) yield draw(now)
      },
    },
    values: {
      node: (query) => overview.value.nodes.find(({ peerId }) => peerId === (query.get('id') as PeerId))?.report,
      trend: (query) => trends.samples((query.get('stream') as StreamId | null) ?? undefined),
    },
  }
}

export interface Access {
  readonly network: Network
  readonly overview: Watch<Overview>
  readonly shelf: Shelf
}

/** What needs the network itself: items of streams, and collections. */
export function networkAnswers({ network, overview, shelf }: Access): Pick<Answers, 'events' | 'writes'> {
  const { clock } = network.discovery.endpoint
  return {
    events: {
      async *items(query, signal) {
        for await (const json of peek(network, overview.value, query.get('stream') ?? '', { signal })) yield { name: 'item', json }
      },
      async *rows(query, signal) {
        using lent = await shelf.lend(query.get('group') ?? '')
        for await (const rows of follow(lent.collection, queryOf(query), clock, { signal }))
          yield { name: 'rows', json: JSON.stringify(rows) }
      },
    },
    writes: {
      async edit(body) {
        const { group, ...edit } = editIn(body)
        using lent = await shelf.lend(group)
        return await writeEdit(lent.collection, edit)
      },
    },
  }
}
