import { generateJwtKey, issueJwt, jwtValidator, publicJwtKey } from 'mosaik/core/jwt'
import { createNetwork, defineStream } from 'mosaik'

const key = generateJwtKey('ES256') // stays with the issuer; producers need only its public half
const friends = jwtValidator({ id: 'friends', keys: [publicJwtKey(key)], issuers: ['tutorial'] })
const Secrets = defineStream<string>('secrets', undefined, { producer: { requireTicket: friends } })

await using one = await createNetwork('tutorial', { zeroConfig: 'machine' })
await using two = await createNetwork('tutorial', { zeroConfig: 'machine' })

const producer = one.streams.produce(Secrets)
const consumer = two.streams.consume(Secrets)

const issue = () => issueJwt({ key, peer: two.local.id, issuer: 'tutorial', expiresIn: '10m' })
const kept = await two.discovery.keepTicket(issue) // publishes a ticket, and renews it
await producer.send('the door is open')
console.log(await consumer.receive())

const [channel] = consumer.producers
await kept.close() // removes the ticket
console.log((await channel!.closed).name)
