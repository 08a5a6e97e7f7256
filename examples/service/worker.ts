import { createServer } from 'node:http'
import { createNetwork, healthHandler } from 'mosaik'
import { Mails, Reports } from './shop.ts'

const network = await createNetwork('shop', { zeroConfig: 'machine', env: true, client: true, closeOnSignal: true })
const db = network.database('shop')
const mails = db.writer(Mails, { copy: false }) // this process holds only the jobs that it runs
const reports = db.writer(Reports, { copy: false })

const { HOST = '127.0.0.1', HEALTH_PORT, NODE_APP_INSTANCE = 0 } = process.env // pm2 numbers its processes
if (HEALTH_PORT) createServer(healthHandler(network)).listen(Number(HEALTH_PORT) + Number(NODE_APP_INSTANCE), HOST)
await network.ready()

mails.work(({ data }) => console.log(`mail: ${data.subject}`), { concurrency: 8 }) // call your mail service here
reports.work(async ({ id }) => {
  const orders = (await db.fetchList()).find(({ name }) => name === 'orders')
  console.log(`report ${id}: ${orders?.entries ?? 0} orders`)
})
await reports.schedule('daily', { cron: '0 7 * * *', timeZone: 'Europe/Berlin' }, null)
