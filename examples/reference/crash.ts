import { defineMap } from 'mosaik'
import { simWorld } from 'mosaik/testing'

const Stock = defineMap<string, number>('stock')

await using world = simWorld({ seed: 1 })
await world.run(async () => {
  const first = await world.node('my-app', { replicas: 3 })
  const options = { replicas: 3, bootstrap: first.local.addresses }
  const nodes = [first, await world.node('my-app', options), await world.node('my-app', options)]
  const [onFirst, onSecond] = nodes.map((node) => node.database('shop').writer(Stock))

  await onFirst!.set('tea', 5)
  world.crash(first)
  console.log('after the crash:', await onSecond!.fetch('tea'))
})
