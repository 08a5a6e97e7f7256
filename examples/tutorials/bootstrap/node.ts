import { createNetwork, secretKey } from 'mosaik'

// The arguments are this node's port and the addresses of other bootstrap nodes.
const [port = '4001', ...others] = process.argv.slice(2)

await using network = await createNetwork('my-app', {
  secretKey: secretKey(process.env['SECRET'] ?? 'change this text'), // the same text gives the same peer id
  listen: [`/ip4/0.0.0.0/udp/${port}/quic-v1`, `/ip4/0.0.0.0/tcp/${port}`], // TCP is for networks that block UDP
  relay: { serve: true }, // carries connections to nodes that cannot be dialled
  discovery: { tags: 'bootstrap', bootstrap: others },
})
for (const address of network.local.addresses) console.log('address', address)

async function report(): Promise<void> {
  for await (const event of network.discovery.events()) {
    if (event.type === 'discovered') console.log('joined', event.entry.peerId)
    if (event.type === 'departed') console.log('left', event.peerId)
  }
}

await Promise.race([report(), new Promise((resolve) => process.on('SIGINT', resolve))]) // until Ctrl+C
