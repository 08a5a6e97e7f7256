import { type CloseReason, sleep } from '@mosaik/core'
import type { ChannelInfo, Consumer } from '@mosaik/node'
import { StreamCloseReasons } from '@mosaik/streams'
import type { NetworkClient } from '../connect.ts'
import { reportOutages } from '../terminal/outages.ts'
import { sanitize } from '../terminal/text.ts'

/** Time without an item after which the producers are asked whether their sends wait, ms. */
const SILENCE_MS = 3_000
const REFUSALS: readonly number[] = [StreamCloseReasons.NotAllowed.code, StreamCloseReasons.NoCapacity.code]

/** Warns while no producer is connected, and says so if the producers refuse this node. */
export function reportAbsentProducers({ network, logger }: NetworkClient, consumer: Consumer<unknown>, name: string): Disposable {
  const followed = new WeakSet<ChannelInfo>()
  let refusal: CloseReason | undefined
  const follow = (): void => {
    for (const channel of consumer.producers.filter((each) => !followed.has(each))) {
      followed.add(channel)
      void channel.closed.then((reason) => (refusal = REFUSALS.includes(reason.code) ? reason : undefined))
    }
  }
  follow()
  return reportOutages(network.discovery.endpoint.clock, logger, {
    isUp: () => {
      follow()
      return consumer.producers.some(({ state }) => state === 'connected')
    },
    get down() {
      if (refusal === undefined) return `no node sends ${sanitize(name)} to this node`
      return `a producer of ${sanitize(name)} refuses this node (${sanitize(refusal.detail ?? refusal.name)}); pass tags with --tags, or tickets with --setup`
    },
    up: `a node sends ${sanitize(name)} now`,
  })
}

/** Warns once if a watcher sees no item, because a producer's sends wait for a consumer. */
export function reportWaitingSends({ network, monitor, logger }: NetworkClient, consumer: Consumer<unknown>, name: string): Disposable {
  const stop = new AbortController()
  const { signal } = stop
  async function look(): Promise<void> {
    for (;;) {
      const before = consumer.stats.datums
      await sleep(network.discovery.endpoint.clock, SILENCE_MS, { signal })
      const connected = new Set(consumer.producers.filter(({ state }) => state === 'connected').map(({ peerId }) => peerId))
      if (consumer.stats.datums > before || connected.size === 0) continue
      const { streams } = await monitor.refresh({ signal, only: ({ peerId }) => connected.has(peerId) })
      const producers = streams.find(({ id }) => id === consumer.id)?.producers ?? []
      const waiting = producers.find(({ isOnline, queued, bufferSize = Infinity }) => isOnline === false || queued >= bufferSize)
      if (waiting === undefined) continue
      const cause = waiting.isOnline === false ? 'has too few consumers' : 'has a consumer that does not read'
      return logger.warn(
        'the producer of %s on %s %s, so its sends wait. This command only watches; with --take it counts as a consumer, and takes the items',
        sanitize(name),
        sanitize(waiting.name),
        cause,
      )
    }
  }
  look().catch((error: unknown) => logger.debug('stopped looking for waiting sends: %o', error))
  return { [Symbol.dispose]: () => stop.abort() }
}
