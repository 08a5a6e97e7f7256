import { createNetwork, secretKey } from 'mosaik'

// The arguments are this node's port and the addresses of other bootstrap nodes.
const [port = '4001', ...others] = process.argv.slice(2)

const network = await createNetwork('my-app', {
  secretKey: secretKey(process.env['SECRET'] ?? 'change this text'), // the same text yields the same peer id
  listen: [`127.0.0.1:${port}`],
  relay: { serve: true }, // carries connections to nodes that cannot be dialled
  bootstrap: others,
  closeOnSignal: true,
})
for (const address of network.local.addresses) console.log('address', address)

for await (const event of network.discovery.events()) {
  if (event.type === 'discovered') console.log('joined', event.entry.peerId)
  if (event.type === 'departed') console.log('left', event.peerId)
}
