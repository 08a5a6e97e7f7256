import { MosaikError, type RendezvousTable } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import type { KadDHTInit } from '@libp2p/kad-dht'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Protocol of the private DHTs that Mosaik nodes form among themselves. */
const PRIVATE_PROTOCOL = '/mosaik/kad/1.0.0'
/** Protocol of the public IPFS DHT. */
export const PUBLIC_PROTOCOL = '/ipfs/kad/1.0.0'
/** Lifetime of a provider record in a private DHT unless it is renewed, ms. */
export const RECORD_VALIDITY: number = 10 * 60_000

/**
 * Interval at which this node renews a record in the public DHT, ms. It is long because each renewal costs about 50
 * dials.
 *
 * It must stay below one day. The public DHT keeps the record itself for two days, but keeps the addresses of the node
 * that published it for only one day.
 */
const PUBLIC_RENEWAL = 12 * 60 * 60_000

const PUBLIC_BOOTSTRAP = [
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmNnooDu7bfjPFoTZYxMNLWUQJyrVwtbZg5gBMjTezGAJN',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmQCU2EcMqAqQPR2i9bChDtGNJchTbq5TbXJJ16u19uLTa',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmbLHAnMoJPWSCR5Zhtx6BHJX9KiKNN6tpvbUcqanj75Nb',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmcZf59bWwK5XFi76CZX8cbJ4BhTzzA3gU1ZjYZcYW3dwt',
] as const

/** The settings of one Kademlia DHT. */
export interface KadSettings {
  readonly name: 'private' | 'public'
  readonly bootstrap: readonly Multiaddr[]
  readonly serve: boolean
  /**
   * Whether this DHT also publishes and uses private and loopback addresses. A network without internet access needs
   * this, because it has no other addresses.
   */
  readonly isClosed: boolean
  /** Time after which a record is published again even though the node's addresses are unchanged, ms. */
  readonly renewal: number
  readonly kad: KadDHTInit
}

/**
 * Returns the settings for the DHT that was passed to `join`. Throws `ERR_INVALID_OPTION` for a malformed bootstrap
 * address.
 */
export function kadSettingsOf(table: RendezvousTable): KadSettings {
  return table.kind === 'private' ? privateDht(table.bootstrap, table.serve) : publicDht()
}

function privateDht(bootstrap: readonly string[], serve: boolean): KadSettings {
  return {
    name: 'private',
    bootstrap: bootstrap.map(parse),
    serve,
    isClosed: true,
    renewal: 0,
    kad: {
      ...COMMON,
      protocol: PRIVATE_PROTOCOL,
      logPrefix: 'libp2p:kad-dht:mosaik',
      datastorePrefix: '/mosaik-dht',
      metricsPrefix: 'libp2p_kad_dht_mosaik',
      clientMode: !serve,
      initialQuerySelfInterval: 20,
    },
  }
}

function publicDht(): KadSettings {
  return {
    name: 'public',
    bootstrap: PUBLIC_BOOTSTRAP.map((text) => multiaddr(text)),
    serve: false,
    isClosed: false,
    renewal: PUBLIC_RENEWAL,
    kad: {
      ...COMMON,
      protocol: PUBLIC_PROTOCOL,
      logPrefix: 'libp2p:kad-dht:public',
      datastorePrefix: '/public-dht',
      metricsPrefix: 'libp2p_kad_dht_public',
      clientMode: true,
      initialQuerySelfInterval: 1_000,
    },
  }
}

const refuse = async (): Promise<never> => {
  throw new Error('this DHT stores only provider records')
}

/**
 * Settings shared by the public and the private DHT.
 *
 * The DHT stores only provider records. It refuses arbitrary values, because accepting them would need validators that
 * know who may write each value.
 *
 * These settings also turn off kad-dht's automatic renewal of provider records. The code that publishes a record must
 * therefore renew it.
 */
const COMMON: KadDHTInit = {
  validators: { pk: refuse },
  reprovide: { interval: 60_000, threshold: 0, validity: RECORD_VALIDITY },
}

function parse(text: string): Multiaddr {
  const address = check.address('bootstrap', text)
  try {
    return multiaddr(address)
  } catch (error) {
    throw new MosaikError('ERR_INVALID_OPTION', `bootstrap is ${JSON.stringify(text)}; ${(error as Error).message}`, { cause: error })
  }
}
