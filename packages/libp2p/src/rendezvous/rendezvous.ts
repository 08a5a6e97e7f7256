import { createClosing, MosaikError, splitAddress } from '@mosaik/core'
import type { PeerId, Rendezvous, RendezvousSession, RendezvousTable } from '@mosaik/core'
import type { ServiceHost } from '../host.ts'
import { createIdentify } from './kad/identify.ts'
import { createMachinePeers } from './machine.ts'
import type { PeerSource } from './source.ts'
import { kadSettingsOf } from './kad/config.ts'

export interface RendezvousPart {
  readonly rendezvous: Rendezvous
  /** Learns where a peer is, from whoever can be asked for a single one. Never rejects. */
  seek(peer: PeerId): Promise<void>
  /** Leaves every table and stops asking the local network. Idempotent. */
  close(): Promise<void>
}

/** Where peers of this network are found without an address and without a table. Another such source is one more line. */
async function openSources(host: ServiceHost): Promise<readonly PeerSource[]> {
  const { machine, mdns, mainline } = host.options
  const sources: PeerSource[] = []
  if (machine) sources.push(createMachinePeers(host))
  if (mdns) sources.push(await (await import('./mdns.ts')).createMdnsPeers(host))
  if (mainline) sources.push((await import('./mainline/peers.ts')).createMainlinePeers(host))
  return sources
}

/** Of a table that this node is kept out of. */
const noopRendezvous: RendezvousSession = { provide: async () => {}, find: async function* () {}, close: async () => {} }

/** Rendezvous on a running node. Other sources start now if they are asked for, a table when it is joined. */
export async function createRendezvous(host: ServiceHost): Promise<RendezvousPart> {
  const identifyService = createIdentify(host)
  const sources = await openSources(host)
  const joined = new Map<RendezvousTable['kind'], Promise<RendezvousSession>>()
  const closing = createClosing()

  const join = async (table: RendezvousTable): Promise<RendezvousSession> => {
    if (closing.hasBegun) throw new MosaikError('ERR_CLOSED', 'the endpoint is closed, no table can be joined')
    if (joined.has(table.kind))
      throw new MosaikError('ERR_ALREADY_EXISTS', `the ${table.kind} table is joined already; close that session first`)
    if (table.kind === 'public' && !host.options.publicDht) {
      host.logger.info('MOSAIK_ZERO_CONFIG keeps this node out of the public table')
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
        find: (key, options) => dht.find(key, options),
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
  // So that a peer id is enough to dial a peer that was shown.
  onLocalPeer((addresses) => {
    const { peerId } = splitAddress(addresses[0] ?? '')
    if (peerId !== undefined) host.learn(peerId, addresses)
  })
  return {
    rendezvous: { join, onLocalPeer },
    seek: async (peer) => void (await Promise.all(sources.map(async (source) => source.seek?.(peer)))),
    close: () => closing.run(close),
  }
}
