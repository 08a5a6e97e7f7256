/** A guest in a process of its own: `guest.ts <address> <what it shows> <the vendor's keys in hex>`. Prints its peer id, and each item that it receives. */
import { createNetwork } from '@mosaik/node'
import { createTeeTicket, reportDataOf } from '../../src/ticket.ts'
import { createMockTee } from '@mosaik/tee/testing'
import { IMAGE, joinAll, OTHER_IMAGE, show } from './definitions.ts'

const [address = '', shows = '', vendor = ''] = process.argv.slice(2)
const tee = createMockTee({
  platform: 'snp',
  vendor: Buffer.from(vendor, 'hex'),
  measurements: shows === 'other-program' ? OTHER_IMAGE : IMAGE,
})
const network = await createNetwork('guests', { listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], discovery: { bootstrap: address } })
console.log(`peer ${network.local.id}`)

if (shows === 'expired-ticket') {
  const expiresAt = Date.now() - 1000
  const claims = { peerId: network.local.id, networkId: network.id, quotedAt: expiresAt - 1000, expiresAt }
  network.discovery.addTicket(createTeeTicket(claims, await tee.provider.quote(reportDataOf(claims))))
} else if (shows !== 'no-ticket') {
  await show(network, tee, '60m')
}

const { stream, group, map } = joinAll(network, createMockTee({ platform: 'snp', vendor: Buffer.from(vendor, 'hex') }))
void stream.when.unsubscribed().then(() => console.log('unsubscribed'))
void group.members.until((members) => members.length > 1).then(() => console.log('in the group'))
void map.when.online().then(() => console.log(`map ${map.get('ETH')}`))
for await (const item of stream) console.log(`item ${item}`)
