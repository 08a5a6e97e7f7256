import { expect, it } from 'vitest'
import { z } from 'zod'
import { defineMap } from '../../src/index.ts'
import { CollectionWorld } from './world.ts'

const Before = z.object({ n: z.number() })
const After = Before.extend({ priority: z.number().default(0) })
const ROUNDS = 10

it('retry loops of two releases lose no increment and end', async () => {
  await using world = new CollectionWorld('rolling')
  const [a, b] = await world.some(2)
  const old = a!.collections.writer(defineMap('jobs', { value: Before }, { consensus: 'fast' }))
  const fresh = b!.collections.writer(defineMap('jobs', { value: After }, { consensus: 'fast' }))
  await world.together(old, fresh)
  await world.run(fresh.when.reaches(old.insert('job', { n: 0 })))

  const increment = async (jobs: typeof old | typeof fresh): Promise<number> => {
    let done = 0
    // An attempt fails only if the other replica has succeeded meanwhile.
    for (let attempt = 0; attempt < 2 * ROUNDS && done < ROUNDS; attempt++) {
      const job = jobs.get('job')!
      if ((await jobs.compareExchange('job', job, { ...job, n: job.n + 1 })).result) done++
    }
    return done
  }
  expect(await world.run(Promise.all([increment(old), increment(fresh)]))).toEqual([ROUNDS, ROUNDS])
  expect((await world.run(old.insert('job', { n: -1 }))).result).toMatchObject({ n: 2 * ROUNDS })
  expect((await world.run(fresh.remove('job'))).result).toEqual({ n: -1, priority: 0 })
})
