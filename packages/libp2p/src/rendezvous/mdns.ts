import { componentLogger, deriveId } from '@mosaik/core'
import type { NetworkId } from '@mosaik/core'
import type { Host } from '../seam.ts'
import { answer, question, read } from './local-records.ts'
import { openMulticast } from './multicast.ts'
import type { Multicast } from './multicast.ts'
import { Audience } from './source.ts'
import type { PeerSource } from './source.ts'

/** How often the local network is asked, ms. */
const INTERVAL = 10_000
/** Peers that are told to whoever starts listening later. */
const MAX_REMEMBERED = 256
const NAME_BYTES = 16

/** The service that peers of one network ask for: the first 8 digits of a hash of the network id, which it does not reveal. */
export function serviceTagOf(network: NetworkId): string {
  return `_mosaik-${deriveId(network, 'mdns').slice(0, 8)}._udp.local`
}

/** Asks the local network for peers of this network and answers those who ask. A socket that cannot be had is logged; nothing depends on it. */
export async function createLocalPeers(host: Host, open: typeof openMulticast = openMulticast): Promise<PeerSource> {
  const logger = componentLogger(host.logger, 'mosaik:mdns')
  const service = serviceTagOf(host.networkId)
  const name = Buffer.from(host.prng.bytes(NAME_BYTES)).toString('hex')
  const audience = new Audience(logger)
  const remembered = new Map<string, readonly string[]>()

  const onPeer = (id: string, addresses: readonly string[]): void => {
    if (id === host.id) return
    remembered.delete(id)
    remembered.set(id, addresses)
    if (remembered.size > MAX_REMEMBERED) {
      const [oldest] = remembered.keys()
      if (oldest !== undefined) remembered.delete(oldest)
    }
    audience.tell(addresses)
  }

  let multicast: Multicast | undefined
  let cancel = (): void => {}
  const onPacket = (packet: Uint8Array): void => {
    const said = read(service, packet)
    if (said?.type === 'peer') onPeer(said.id, said.addresses)
    if (said?.type !== 'question') return
    const direct = host.addresses.value.filter((address) => !address.includes('/p2p-circuit'))
    if (direct.length > 0) multicast?.send(answer(service, name, direct))
  }
  const ask = (): void => {
    cancel = host.clock.after(INTERVAL, ask)
    multicast?.send(question(service))
  }
  try {
    multicast = await open(onPacket, logger)
    ask()
  } catch (error) {
    logger.warn('the local network cannot be asked for peers: %o', error)
  }

  return {
    onLocalPeer: (found) => audience.add(found, remembered.values()),
    async close() {
      audience.clear()
      cancel()
      await multicast?.close()
    },
  }
}
