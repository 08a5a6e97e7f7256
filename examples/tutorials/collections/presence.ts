import { createNetwork, defineMap } from 'mosaik'

const Status = defineMap<string, string>('status')

await using ann = await createNetwork('tutorial', { zeroConfig: 'machine' })
await using bob = await createNetwork('tutorial', { zeroConfig: 'machine' })
const status = ann.database('chat').writer(Status)
await status.set('online/ann', 'cooking', { lease: true })
await status.when.reaches(bob.database('chat').writer(Status).set('online/bob', 'reading', { lease: true }))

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
