import { createNetwork, defineLocks, defineMap, defineTopic, defineWorkQueue } from 'mosaik'

await using network = await createNetwork('my-app', { listen: [] })
const db = network.database('shop')

const visits = db.writer(defineMap<string, number>('visits'))
console.log((await visits.increment('kim', 1, { ttl: '1h' })).result) // 1: the entry expires in an hour

const locks = db.writer(defineLocks('locks'))
await using lock = await locks.acquire('invoices')
console.log(await locks.tryAcquire('invoices')) // undefined: the lock is taken

const squares = db.writer(defineWorkQueue<number, number>('squares'))
squares.work(({ data }) => data * data)
const { id } = await squares.add(7)
console.log(await squares.result(id)) // 49

const events = db.writer(defineTopic<string>('events'))
await events.append('started')
for await (const { position, value } of events.read({ to: events.end })) console.log(position, value) // 0 started
