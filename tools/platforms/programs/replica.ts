// `replica.ts DIRECTORY SECRET`: one of three replicas of a shop. It prints its URL when it is ready.
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createNetwork, defineMap, defineWorkQueue } from '@mosaik/node'

/** On a busy machine, emulated replicas may need longer than the default timeout to elect a leader. */
const PATIENT = { timeout: '3m' } as const
const [dataDir = '', secret = ''] = process.argv.slice(2)
const network = await createNetwork('shop', {
  zeroConfig: 'machine',
  listen: ['127.0.0.1:0'],
  replicas: 3,
  dataDir,
  secret,
  closeOnSignal: true,
})
// With so short a log, a few orders cause snapshots.
const db = network.database('shop', { retention: { bytes: 1_000 } })
const counts = db.writer(defineMap<string, number>('counts'))
const mails = db.writer(defineWorkQueue<string>('mails'))
mails.work(async (job) => {
  await db.transaction((tx) => {
    tx.in(counts).increment('mails', 1)
    tx.complete(job)
  }, PATIENT)
})
await network.ready()

async function respond(path: string | undefined): Promise<unknown> {
  if (path === '/leads') return db.group.isLeader
  if (path === '/order') {
    const { result: id } = await db.transaction((tx) => {
      tx.in(counts).increment('orders', 1)
      return tx.in(mails).add('thank you')
    }, PATIENT)
    await mails.result(id)
  }
  return (await db.transaction((tx) => [tx.in(counts).get('orders'), tx.in(counts).get('mails')], PATIENT)).result
}

const server = createServer(({ url }, response) => {
  void respond(url)
    .catch(String)
    .then((result) => response.setHeader('connection', 'close').end(JSON.stringify(result)))
}).listen(0, '127.0.0.1', () => console.log(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`))
