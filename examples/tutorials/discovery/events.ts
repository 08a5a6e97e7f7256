import { createNetwork } from 'mosaik'

const network = await createNetwork('my-app', { zeroConfig: 'machine', closeOnSignal: true })

for await (const event of network.discovery.events()) {
  if (event.type === 'discovered') console.log(`${event.entry.peerId} has joined`)
  if (event.type === 'updated' && event.entry.unreachableSince !== undefined) console.log(`${event.entry.peerId} is unreachable`)
  if (event.type === 'departed') console.log(`${event.peerId} has left`)
}
