import { Option, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import type { CollectionKind } from '@mosaik/collections/internal'
import { type Clock, sleep, type Watch } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import { startCliNode, waitForPeers, withMonitor } from '../connect.ts'
import { accessible, withFullName } from '../data/collections/find.ts'
import { auditedOf, declare } from '../data/audit.ts'
import { homeOf, openFound } from '../data/collections/open.ts'
import { referenceOf } from '../monitor/collections.ts'
import type { Monitor } from '../monitor/index.ts'
import { createCollectionCache } from '../ui/collection-cache.ts'
import { raceWaits } from '../ui/events.ts'
import { networkHandlers, overviewHandlers } from '../ui/responses.ts'
import { pageScript } from '../ui/script.ts'
import { serveUi } from '../ui/server.ts'
import { createTrends, type Trends } from '../ui/trends.ts'

interface UiFlags {
  readonly port: number
  readonly host: string
  readonly write: boolean
}

/** Polling intervals while a browser is connected (`WATCHED_MS`) and while none is (`UNWATCHED_MS`), ms. */
const WATCHED_MS = 1_000
const UNWATCHED_MS = 10_000

export const ui: ProgramCommand<UiFlags> = {
  name: 'ui',
  description: 'Serves a live page of the whole network, by default only to this host. Open the URL that it prints, which has a token.',
  flags: [
    new Option('--port <number>', 'port to listen on; 0 for a free one').argParser(wholeNumber(0)).default(8080),
    new Option('--host <address>', 'address to listen on').default('127.0.0.1'),
    new Option('--write', 'allow the page to change collections').default(false),
  ],
  async main(run) {
    const { options, output, signal, logger } = run
    const network = await startCliNode(run, 'watching')
    using client = withMonitor(network, logger, { isWatched: true })
    const { monitor } = client
    // The page is most useful in an outage, so it does not wait for a node.
    void waitForPeers(network, run).catch((error: Error) => {
      if (!signal.aborted) logger.warn('the page keeps waiting: %s', error.message)
    })
    const { clock } = network.discovery.endpoint
    const { overview } = monitor
    await using cache = createCollectionCache({
      clock,
      async open(group) {
        const found = overview.value.collections.find((collection) => referenceOf(collection) === group)
        if (found?.name === undefined)
          throw new MosaikError('ERR_NOT_FOUND', 'the collection cannot be opened, because no node reports its name')
        if (found.definition.validators > 0)
          throw new MosaikError('ERR_INVALID_OPTION', 'the page does not open a collection that needs a ticket; use a command with --setup')
        const kind = found.kind as CollectionKind
        const allowed = await withFullName(client, accessible(found, undefined), signal)
        const handle = await openFound(client, allowed, { secret: undefined, signal })
        const declareAct = (act: string): Promise<void> => declare(client, auditedOf(found, undefined), act, signal)
        return { kind, handle, declareAct, ...(found.database && { database: homeOf(client, handle) }) }
      },
    })
    const trends = createTrends()
    const view = { network: options.networkId ?? '', canWrite: options.write, overview, trends, clock }
    const shown = overviewHandlers(view)
    const done = networkHandlers({ network, networkName: view.network, overview, cache })
    const handlers = { events: { ...shown.events, ...done.events }, values: shown.values, writes: done.writes }
    const { host, port } = options
    await using server = await serveUi({ host, port, canWrite: options.write, script: pageScript(), handlers })
    output.event('listening', { url: server.url, canWrite: options.write })
    output.say(`open ${server.url}`)
    if (server.isExposed)
      logger.warn('the page and its token are sent unencrypted; a tunnel is safer: ssh -L %d:localhost:%d HOST', server.port, server.port)
    await refreshForever(monitor, trends, server.viewers, signal, clock)
  },
}

/** Polls all nodes until the signal aborts. Polls less often while no browser is connected. */
async function refreshForever(monitor: Monitor, trends: Trends, viewers: Watch<number>, signal: AbortSignal, clock: Clock): Promise<void> {
  for (;;) {
    const begunAt = clock.now()
    trends.add(await monitor.refresh({ signal }), begunAt)
    await sleep(clock, WATCHED_MS, { signal })
    if (viewers.value > 0) continue
    await raceWaits(signal, (within) => [
      sleep(clock, UNWATCHED_MS, { signal: within }),
      viewers.until((count) => count > 0, { signal: within }),
    ])
  }
}
