/** Runs one node in its own process: `node.ts <network> <address>`. It sends its id once it knows all other nodes. */
import { createEndpoint } from '@mosaik/libp2p'
import { createDiscovery } from '../../src/index.ts'

const [network = '', bootstrap = '', others = '0'] = process.argv.slice(2)
const endpoint = await createEndpoint(network, { listen: ['/ip4/127.0.0.1/udp/0/quic-v1'] })
const discovery = await createDiscovery(endpoint, { bootstrap })
await discovery.catalog.until(({ size }) => size >= Number(others))
process.send?.(endpoint.id)
