import { type Connection, start, stop } from '@libp2p/interface'
import type { Ping } from '@libp2p/ping'
import { logFailure } from '../../guard.ts'
import { componentsOf, type ServiceHost } from '../../host.ts'

const IDENTIFY_TIMEOUT = 5_000
/**
 * Delay before libp2p's identify service pushes this node's changed addresses and protocols to its peers, ms. Changes
 * within the delay are sent together.
 */
const PUSH_MS = 1_000

/**
 * Runs libp2p's identify and ping services for kad-dht. They tell it which peers serve the DHT, and at which addresses.
 * They add work to every connection, so they start only when a DHT is first joined.
 */
export interface Identify {
  /** Starts identify and ping unless they are running, and identifies the peers that are already connected. */
  ensure(): Promise<Ping>
  /** Identifies a peer again, since it may have joined the DHT in the meantime. Never rejects. */
  ask(connection: Connection): Promise<void>
  close(): Promise<void>
}

export function createIdentify(host: ServiceHost): Identify {
  const components = componentsOf(host.libp2p)
  let cancelPush = (): void => {}
  let started: Promise<{ readonly ping: Ping; readonly ask: Identify['ask']; readonly parts: readonly unknown[] }> | undefined

  const begin = async () => {
    const [{ identify, identifyPush }, { ping }] = await Promise.all([import('@libp2p/identify'), import('@libp2p/ping')])
    await host.recordProtocols()
    const asker = identify({ timeout: IDENTIFY_TIMEOUT })(components)
    // libp2p's identify-push service tells peers when this node's addresses or protocols change. Turn off its automatic
    // pushes, because their debounce timer would keep the process alive after the service has stopped. `onUpdate` below
    // schedules the pushes instead.
    const pusher = identifyPush({ timeout: IDENTIFY_TIMEOUT, runOnSelfUpdate: false, debounce: 0 })(components)
    const onUpdate = (): void => {
      cancelPush()
      if (!host.signal.aborted)
        cancelPush = host.clock.after(
          PUSH_MS,
          () => void pusher.push().catch(logFailure(host.logger, "pushing this node's identify message to peers")),
        )
    }
    host.libp2p.addEventListener('self:peer:update', onUpdate)
    const pinger = ping()(components)
    const ask = async (connection: Connection): Promise<void> => {
      try {
        await asker.identify(connection, { signal: AbortSignal.any([AbortSignal.timeout(IDENTIFY_TIMEOUT), host.signal]) })
      } catch (error) {
        host.logger.debug('the libp2p identify request to %s failed: %o', connection.remotePeer.toString(), error)
      }
    }
    const parts = [asker, pusher, pinger]
    await start(...parts)
    for (const connection of host.libp2p.getConnections()) void ask(connection)
    return { ping: pinger, ask, parts }
  }

  return {
    ensure: async () => (await (started ??= begin())).ping,
    ask: async (connection) => (await started)?.ask(connection),
    async close() {
      cancelPush()
      const running = await started
      if (running !== undefined) await stop(...running.parts)
    },
  }
}
