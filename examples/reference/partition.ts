import { defineMap } from 'mosaik'
import { simWorld } from 'mosaik/testing'

const Stock = defineMap<string, number>('stock')

await using world = simWorld({ seed: 1 })
await world.run(async () => {
  const a = await world.node('my-app', { replicas: 3 })
  const b = await world.node('my-app', { replicas: 3, bootstrap: a.local.addresses })
  const c = await world.node('my-app', { replicas: 3, bootstrap: a.local.addresses })
  const onA = a.database('shop').writer(Stock)
  b.database('shop')
  const onC = c.database('shop').writer(Stock)
  await onC.set('tea', 5)

  world.partition(c)
  await onA.set('tea', 4) // a and b are a majority
  console.log('cut off, a local read:', onC.get('tea'))
  console.log('cut off, a strong read:', await onC.fetch('tea').catch((error) => error.code))

  world.heal()
  await onC.when.online()
  console.log('healed:', await onC.fetch('tea'))
})
