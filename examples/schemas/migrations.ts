import { createNetwork, defineMap } from 'mosaik'
import type { Transaction } from 'mosaik'

// This node stands in for the replicas. In production, the script takes `{ env: true, client: true }`.
await using replica = await createNetwork('tutorial', { listen: ['127.0.0.1:0'] })
await replica.database('shop').ready()

await using network = await createNetwork('tutorial', { client: true, listen: [], bootstrap: replica.local.addresses })
const db = network.database('shop')
const done = db.writer(defineMap<string, true>('migrations'), { copy: false })
const settings = db.writer(defineMap<string, string>('settings'), { copy: false })

const migrations: Record<string, (tx: Transaction) => void> = {
  'add a currency': (tx) => tx.in(settings).set('currency', 'eur'),
  'use capitals': (tx) => tx.in(settings).set('currency', tx.in(settings).get('currency')?.toUpperCase() ?? 'EUR'),
}

for (const [name, migrate] of Object.entries(migrations)) {
  const { result: isNew } = await db.transaction((tx) => {
    if (tx.in(done).get(name)) return false
    migrate(tx)
    tx.in(done).set(name, true)
    return true
  })
  if (isNew) console.log(`applied: ${name}`)
}
console.log(await settings.fetch('currency'))
