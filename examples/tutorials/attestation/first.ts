import { createNetwork, defineStream } from 'mosaik'
import { attest, teeValidator } from 'mosaik/tee'
import { createMockTee } from 'mosaik/tee/testing'

const ours = { rtmr1: 'a1'.repeat(48) } // the measurement of the kernel that our guests boot
const tee = createMockTee({ measurements: ours })

await using owner = await createNetwork('tutorial', { zeroConfig: 'machine' })
await using guest = await createNetwork('tutorial', { zeroConfig: 'machine' })

const onlyOurs = teeValidator({ id: 'guests', tdx: { measurements: ours, roots: tee.roots }, collateral: tee.collateral })
const Secrets = defineStream<string>('secrets')
const producer = owner.streams.produce(Secrets, { requireTicket: onlyOurs })
const consumer = guest.streams.consume(Secrets)
console.log('before the guest has shown what it runs:', producer.consumers.length)

await using _attestation = await attest(guest.discovery, { provider: tee.provider })
await producer.send('the launch code is 1234')
console.log('after that:', await consumer.receive())
