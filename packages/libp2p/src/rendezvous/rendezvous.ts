import { MosaikError, type PeerId, type Rendezvous, type RendezvousSession, type RendezvousTable, splitAddress } from '@mosaik/core'
import { createClosing, leavable } from '@mosaik/core/internal'
import type { ServiceHost } from '../host.ts'
import { createIdentify } from './kad/identify.ts'
import type { PeerSource } from './source.ts'
import { kadSettingsOf } from './kad/config.ts'

export interface RendezvousPart {
  readonly rendezvous: Rendezvous
  /** Looks up a peer's addresses in the sources that support it. Never rejects. */
  seek(peer: PeerId): Promise<void>
  /** Whether a source has found a peer, or may still find one. */
  isSearching(): boolean
  /** Leaves every DHT and stops all discovery sources. Idempotent. */
  close(): Promise<void>
}

/** Starts the enabled sources that find peers by the network's name alone: this machine, mDNS and the Mainline DHT. */
async function openSources(host: ServiceHost): Promise<readonly PeerSource[]> {
  const { machine, mdns, mainline } = host.options
  const sources: PeerSource[] = []
  if (machine) sources.push((await import('./machine.ts')).createMachinePeers(host))
  if (mdns) sources.push(await (await import('./mdns.ts')).createMdnsPeers(host))
  if (mainline) sources.push((await import('./mainline/peers.ts')).createMainlinePeers(host))
  return sources
}

/** Stand-in for a DHT that `MOSAIK_ZERO_CONFIG` forbids this node to join. */
const noopRendezvous: RendezvousSession = { provide: async () => {}, find: async function* () {}, close: async () => {} }

/**
 * Starts finding peers for a running node. The enabled discovery sources (such as mDNS) start now. A Kademlia DHT
 * starts only later, when the caller joins it.
 */
export async function createRendezvous(host: ServiceHost): Promise<RendezvousPart> {
  const identifyService = createIdentify(host)
  const sources = await openSources(host)
  const joined = new Map<RendezvousTable['kind'], Promise<RendezvousSession>>()
  const closing = createClosing()

  const join = async (table: RendezvousTable): Promise<RendezvousSession> => {
    if (closing.hasBegun) throw new MosaikError('ERR_CLOSED', 'cannot join a DHT: the endpoint is closed')
    if (joined.has(table.kind))
      throw new MosaikError('ERR_ALREADY_EXISTS', `the ${table.kind} DHT has already been joined; close it before joining again`)
    if (table.kind === 'public' && !host.options.publicDht) {
      host.logger.info('not joining the public DHT, because MOSAIK_ZERO_CONFIG does not allow it')
      return noopRendezvous
    }
    const settings = kadSettingsOf(table)
    const opening = import('./kad/dht.ts').then(({ joinKadDht }) => joinKadDht(host, identifyService, settings))
    joined.set(table.kind, opening)
    const forget = (): void => void (joined.get(table.kind) === opening && joined.delete(table.kind))
    try {
      const dht = await opening
      return {
        provide: (key, options) => dht.provide(key, options),
        find: (key, { signal } = {}) =>
          leavable(async function* (left) {
            yield* dht.find(key, { signal: signal === undefined ? left : AbortSignal.any([signal, left]) })
          }),
        close: () => dht.close().finally(forget),
      }
    } catch (error) {
      forget()
      throw error
    }
  }

  const close = async (): Promise<void> => {
    await Promise.allSettled([...joined.values()].map(async (dht) => (await dht).close()))
    await Promise.allSettled([identifyService, ...sources].map((each) => each.close()))
  }
  const onLocalPeer = (found: (addresses: readonly string[]) => void): (() => void) => {
    const stops = sources.map((source) => source.onLocalPeer(found))
    return () => stops.forEach((stop) => stop())
  }
  // Discovered peers go into the address book, so that they can be dialled by peer id alone.
  onLocalPeer((addresses) => {
    const { peerId } = splitAddress(addresses[0] ?? '')
    if (peerId !== undefined) host.learn(peerId, addresses)
  })
  return {
    rendezvous: {
      join,
      onLocalPeer,
      get isInFirstSearch() {
        return sources.some((source) => source.isInFirstSearch)
      },
    },
    seek: async (peer) => void (await Promise.all(sources.map(async (source) => source.seek?.(peer)))),
    isSearching: () => sources.some(({ isEmpty }) => isEmpty !== true),
    close: () => closing.run(close),
  }
}
