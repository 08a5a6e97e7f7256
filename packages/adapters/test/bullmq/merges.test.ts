import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'
import { jobsOf, programOn } from './program.ts'

// The simulator's world `bullmq` makes random merges. These are the shapes that it rarely or never reaches.

/** Runs `before` on one of two nodes, `apart` on each in a lineage of its own, and `after` on both once they have merged. */
function merging({ before = async () => {}, apart, after }) {
  return async () => {
    await using world = simWorld({ seed: 1, latency: { min: 0.2, max: 1 } })
    const first = await world.node('app', { logger: false, quorum: 1 })
    const nodes = [first, await world.node('app', { logger: false, quorum: 1, bootstrap: first.local.addresses })]
    const sides = nodes.map((node) => programOn(node))
    const until = async (holds) => {
      while (!holds()) await world.run(100)
    }
    const lineages = () => new Set(sides.map(({ db }) => db.isOnline && db.version.lineage))
    await until(() => lineages().size === 1 && !lineages().has(false))
    await world.run(() => before(sides[0]))
    await world.run(1_000)
    const heal = world.partition([nodes[0]], [nodes[1]])
    await until(() => lineages().size === 2 && !lineages().has(false))
    for (const [n, side] of sides.entries()) await world.run(() => apart(side, n))
    heal()
    await until(() => lineages().size === 1 && !lineages().has(false))
    await world.run(() => after(...sides))
  }
}

/** Completes jobs until none waits, and returns their names. */
async function workOff(program, name) {
  const [worker, names] = [program.worker(null, {}, name), []]
  for (let job; (job = await worker.getNextJob('token', { block: false })); names.push(job.name))
    await job.moveToCompleted(job.name, 'token', false)
  return names
}

it(
  'gives new ids to many jobs, in steps that both nodes share, and keeps one job for each jobId',
  { tags: ['slow'] },
  merging({
    apart: (side, n) => side.queue().addBulk([...jobsOf(700, n), { name: 'same', data: 'same', opts: { jobId: 'same' } }]),
    async after(...sides) {
      expect(await Promise.all(sides.map((side) => side.queue().count()))).toEqual([1_401, 1_401])
      const jobs = await sides[0].queue().getJobs()
      expect(new Set(jobs.map(({ id }) => id)).size).toBe(1_401)
      expect([0, 1, 'same'].map((data) => jobs.filter((job) => job.data === data).length)).toEqual([700, 700, 1])
      const { id } = await sides[1].queue().add('next', {})
      expect(jobs.some((job) => job.id === id)).toBe(false)
    },
  }),
)

it(
  'keeps each parent waiting for its own child when both get new ids',
  { tags: ['slow'] },
  merging({
    async apart(side, n) {
      const [parents, worker] = [side.queue('parents'), side.worker(null, {}, 'parents')]
      await parents.add(`parent ${n}`, {})
      const job = await worker.getNextJob('token')
      await side.queue().add(`child ${n}`, {}, { parent: { id: job.id, queue: parents.qualifiedName } })
      await job.moveToWaitingChildren('token')
    },
    async after(side) {
      expect(await workOff(side, 'parents')).toEqual([])
      const child = await side.worker(null).getNextJob('token')
      await child.moveToCompleted(child.name, 'token', false)
      expect(await workOff(side, 'parents')).toEqual([child.name.replace('child', 'parent')])
      expect([await workOff(side, 'mail'), await workOff(side, 'parents')].flat()).toHaveLength(2)
      for (const parent of await side.queue('parents').getCompleted())
        expect(Object.values(await parent.getChildrenValues())).toEqual([parent.name.replace('parent', 'child')])
    },
  }),
)

it(
  'releases a parent of which each side has completed one child',
  { tags: ['slow'] },
  merging({
    before: (side) =>
      side.flows().add({ name: 'parent', queueName: 'parents', children: ['0', '1'].map((n) => ({ name: n, queueName: n })) }),
    apart: (side, n) => workOff(side, String(n)),
    after: async (side) => expect(await workOff(side, 'parents')).toEqual(['parent']),
  }),
)

it.each([0, 1])('keeps the jobs that one side has added while side %d has obliterated the queue', { tags: ['slow'] }, (remover) =>
  merging({
    before: (side) => side.queue().addBulk(jobsOf(3)),
    async apart(side, n) {
      if (n === remover) return await side.queue().obliterate()
      await (await side.queue().getJob('1')).log('row')
      await (await side.queue().getJob('2')).updateData('changed')
      await side.queue().add('new', {})
    },
    async after(side) {
      expect([await side.queue().count(), await workOff(side)]).toEqual([1, ['new']])
      expect(
        side.map
          .keys()
          .filter((key) => /\/(body|log)\//.test(key))
          .toArray(),
      ).toHaveLength(1)
    },
  })(),
)

it.each([0, 1])('keeps the row that side %d has logged, whichever record of the job the merge keeps', (logger) =>
  merging({
    before: (side) => side.queue().add('job', {}),
    apart: async (side, n) => await (await side.queue().getJob('1'))[n === logger ? 'log' : 'updateProgress']('row'),
    after: async (side) => expect(await side.queue().getJobLogs('1')).toEqual({ logs: ['row'], count: 1 }),
  })(),
)
