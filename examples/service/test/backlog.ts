/** Adds 2 000 events, and 500 mails that are dated 15 minutes back, so that a test need not wait until they are that old. */
import { createNetwork, defineTopic } from 'mosaik'
import { Mails } from '../shop.ts'

await using network = await createNetwork('shop', { env: true, client: true })
const db = network.database('shop')
const [mails, events] = [db.writer(Mails, { copy: false }), db.writer(defineTopic<number>('events'), { copy: false })]
await Promise.all(Array.from({ length: 2_000 }, (_, n) => events.append(n)))
const { now } = Date
Date.now = () => now() - 15 * 60_000
const adds = Array.from({ length: 500 }, (_, n) => mails.add({ subject: `mail ${n}` }))
Date.now = now // before any heartbeat can show the wrong clock, which has an alert of its own
await Promise.all(adds)
