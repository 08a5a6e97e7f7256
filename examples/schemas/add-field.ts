import { defineMap } from 'mosaik'
import { simWorld } from 'mosaik/testing'
import { z } from 'zod'

const OldJob = z.looseObject({ state: z.string() })
const NewJob = OldJob.extend({ priority: z.number().default(0) })

await using world = simWorld({ seed: 1 })
await world.run(async () => {
  const a = await world.node('my-app')
  const b = await world.node('my-app', { bootstrap: a.local.addresses })
  const older = a.database('shop').writer(defineMap('jobs', { value: OldJob }))
  const newer = b.database('shop').writer(defineMap('jobs', { value: NewJob }))

  await newer.when.reaches(older.set('mail', { state: 'waiting' }))
  const job = newer.get('mail')
  console.log(job)

  await older.when.reaches(newer.compareExchange('mail', job, { state: 'waiting', priority: 9 }))
  const urgent = older.get('mail')
  await newer.when.reaches(older.compareExchange('mail', urgent, { ...urgent, state: 'running' }))
  console.log(newer.get('mail'))
})

// Prints:
// { state: 'waiting', priority: 0 }
// { state: 'running', priority: 9 }
