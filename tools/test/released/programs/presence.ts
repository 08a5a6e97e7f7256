import { createNetwork, defineMap } from '@mosaik/node'

const Status = defineMap<string, string>('status', undefined, { consensus: 'fast' })

const listen = ['/ip4/127.0.0.1/udp/0/quic-v1']
await using ann = await createNetwork('tutorial', { listen })
await using bob = await createNetwork('tutorial', { listen, discovery: { bootstrap: ann.local.addresses } })
const status = ann.collections.writer(Status)
await status.insert('online/ann', 'cooking', { lease: true })
await status.when.reaches(bob.collections.writer(Status).insert('online/bob', 'reading', { lease: true }))

const shown = new Map<string, string>()
for await (const { type, entries } of status.watch({ prefix: 'online/' })) {
  if (type === 'reset') shown.clear()
  for (const { key, value } of entries) {
    if (value === undefined) shown.delete(key)
    else shown.set(key, value)
  }
  console.log(type, [...shown.keys()])
  if (!shown.has('online/bob')) break
  await bob.close()
}
