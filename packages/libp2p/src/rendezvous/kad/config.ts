import { check, MosaikError } from '@mosaik/core'
import type { RendezvousTable } from '@mosaik/core'
import type { KadDHTInit } from '@libp2p/kad-dht'
import { multiaddr } from '@multiformats/multiaddr'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Protocol of the tables that Mosaik nodes make up among themselves. */
export const PRIVATE_PROTOCOL = '/mosaik/kad/1.0.0'
/** Protocol of the public table that IPFS nodes make up. */
export const PUBLIC_PROTOCOL = '/ipfs/kad/1.0.0'
/** How long a table of ours answers with a provider that did not renew, ms. */
export const RECORD_VALIDITY: number = 10 * 60_000

/** The public table keeps records for two days, and the addresses in them for one. Each publishing costs some 50 dials there. */
const PUBLIC_RENEWAL = 12 * 60 * 60_000

const PUBLIC_BOOTSTRAP = [
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmNnooDu7bfjPFoTZYxMNLWUQJyrVwtbZg5gBMjTezGAJN',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmQCU2EcMqAqQPR2i9bChDtGNJchTbq5TbXJJ16u19uLTa',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmbLHAnMoJPWSCR5Zhtx6BHJX9KiKNN6tpvbUcqanj75Nb',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmcZf59bWwK5XFi76CZX8cbJ4BhTzzA3gU1ZjYZcYW3dwt',
] as const

/** What a table is made of. */
export interface KadSettings {
  readonly name: 'private' | 'public'
  readonly bootstrap: readonly Multiaddr[]
  readonly serve: boolean
  /** Whether private and loopback addresses are of use: a closed network has no others. */
  readonly isClosed: boolean
  /** How long a record is left as it is while the node's addresses stay the same, ms. */
  readonly renewal: number
  readonly kad: KadDHTInit
}

/** Settings of the table that `join` names. Throws `ERR_INVALID_OPTION` for a malformed bootstrap address. */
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
  throw new Error('this table keeps provider records only')
}

/** Only provider records are kept (values would need validators that know who may write), and renewing them is the caller's. */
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
