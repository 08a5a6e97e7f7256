import type { Clock, FunctionId, PeerId, StreamId, Watch } from '@mosaik/core'
import type { Network } from '@mosaik/node'
import type { Alert } from '../monitor/alerts.ts'
import { referenceOf } from '../monitor/collections.ts'
import type { Overview } from '../monitor/index.ts'
import { type CollectionCache, withAdapter } from './collection-cache.ts'
import { editIn, writeEdit } from './edit.ts'
import { type PageEvent, watchValues } from './events.ts'
import { changeJob, changeQueue, jobChangeIn, jobRows, queueChangeIn, queueOf } from './jobs.ts'
import { pageStateOf } from './page-state.ts'
import { peek } from './peek.ts'
import type { ApiHandlers } from './routes.ts'
import { followChanges, followRows, queryOf } from './rows.ts'
import { entryCommand } from './suggested-commands.ts'
import type { Trends } from './trends.ts'
import { writingOnce } from './write-once.ts'

/** Time for which the event of an overview is reused, ms. The page takes the age of its data from the event's `now`. */
const REUSE_MS = 500

export interface OverviewSource {
  /** Name of the network, as the page displays it. */
  readonly network: string
  readonly canWrite: boolean
  readonly overview: Watch<Overview>
  readonly trends: Trends
  readonly clock: Clock
}

/**
 * Returns the web API's handlers that can answer from the monitor's overview of the network alone, without contacting
 * any node.
 */
export function overviewHandlers({ network, canWrite, overview, trends, clock }: OverviewSource): Pick<ApiHandlers, 'events' | 'values'> {
  let drawn: { readonly of: Overview; readonly at: number; readonly event: PageEvent } | undefined
  let notices: readonly Alert[] = []
  /**
   * Converts an overview to the event that is sent to browsers. The latest result is cached, so that an overview is
   * serialized only once for all browsers.
   */
  const draw = (now: Overview): PageEvent => {
    if (drawn?.of === now && clock.now() - drawn.at < REUSE_MS) return drawn.event
    const page = pageStateOf(now, { network, canWrite, now: clock.now(), trends, before: notices })
    notices = page.notices
    drawn = { of: now, at: page.now, event: { name: 'picture', json: JSON.stringify(page) } }
    return drawn.event
  }
  return {
    events: {
      async *overview(_, signal) {
        for await (const now of watchValues(overview, { signal })) yield draw(now)
      },
    },
    values: {
      node: (query) => overview.value.nodes.find(({ peerId }) => peerId === (query.get('id') as PeerId))?.report,
      trend: (query) =>
        query.has('function')
          ? trends.calls.samples(query.get('function') as FunctionId)
          : trends.samples((query.get('stream') as StreamId | null) ?? undefined),
    },
  }
}

export interface NetworkSource {
  readonly network: Network
  /** Name of the network, for the commands that the page suggests. */
  readonly networkName: string
  readonly overview: Watch<Overview>
  readonly cache: CollectionCache
}

/** Returns the API handlers that need the network itself: stream items, collection rows, jobs and edits. */
export function networkHandlers({ network, networkName, overview, cache }: NetworkSource): Pick<ApiHandlers, 'events' | 'writes'> {
  const { clock } = network.discovery.endpoint
  const commandFor = (query: URLSearchParams): string | undefined => {
    const collection = overview.value.collections.find((each) => referenceOf(each) === query.get('group'))
    const opened = query.get('open')
    return collection === undefined || opened === null ? undefined : entryCommand(collection, networkName, opened)
  }
  return {
    events: {
      async *items(query, signal) {
        for await (const json of peek(network, overview.value, query.get('stream') ?? '', { signal })) yield { name: 'item', json }
      },
      async *rows(query, signal) {
        using lent = await cache.acquire(query.get('group') ?? '')
        for await (const rows of followRows(withAdapter(lent.collection), queryOf(query), clock, { signal }))
          yield { name: 'rows', json: JSON.stringify({ ...rows, command: commandFor(query) }) }
      },
      async *jobs(query, signal) {
        using lent = await cache.acquire(query.get('group') ?? '')
        const queue = queueOf(lent.collection)
        for await (const rows of followChanges(lent.collection.handle, clock, { signal }, () => jobRows(queue, query)))
          yield { name: 'jobs', json: JSON.stringify({ ...rows, command: commandFor(query) }) }
      },
    },
    writes: writingOnce({
      async edit(body) {
        const { group, ...edit } = editIn(body)
        using lent = await cache.acquire(group)
        await lent.collection.declareAct(edit.put === undefined ? 'page delete' : 'page set')
        return await writeEdit(withAdapter(lent.collection), edit)
      },
      async queue(body) {
        const change = queueChangeIn(body)
        using lent = await cache.acquire(change.group)
        await lent.collection.declareAct(`page jobs ${change.action.replace('All', '-all')}`)
        return await changeQueue(queueOf(lent.collection), change)
      },
      async job(body) {
        const change = jobChangeIn(body)
        using lent = await cache.acquire(change.group)
        await lent.collection.declareAct(`page jobs ${change.action}`)
        await changeJob(queueOf(lent.collection), change)
      },
    }),
  }
}
