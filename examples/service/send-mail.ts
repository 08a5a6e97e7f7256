import { createNetwork } from 'mosaik'
import { Mails } from './shop.ts'

await using network = await createNetwork('shop', { zeroConfig: 'machine', env: true, client: true })
const mails = network.database('shop').writer(Mails, { copy: false })
await mails.add({ subject: process.argv[2] ?? 'a test' })
