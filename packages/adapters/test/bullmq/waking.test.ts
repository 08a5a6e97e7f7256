import { defineMap } from '@mosaik/node'
import { expect, it } from 'vitest'
import { onService } from '../service.ts'
import { emitted, programOn } from './program.ts'

const HOP_MS = 10

it(
  'a job that the leader adds reaches an idle worker on another node in five hops',
  onService(
    { replicas: 3 },
    async ({ world, nodes, pass }) => {
      const programs = nodes.map((node) => programOn(node))
      const queue = programs.find(({ db }) => db.group.isLeader).queue()
      const consumer = programs.find(({ db }) => !db.group.isLeader)
      const hops = []
      const worker = consumer.worker(async ({ data: addedAt }) => void hops.push(Math.round((world.now - addedAt) / HOP_MS)))
      for (let count = 0; count < 4; count++) {
        await pass(1_000)
        await Promise.all([emitted(worker, 'completed'), queue.add('job', world.now)])
      }
      // The first job also opens the links.
      expect(hops.slice(1)).toEqual([5, 5, 5])
    },
    { min: HOP_MS, max: HOP_MS },
  ),
)

it(
  'a worker that was woken for a refused job gets none, and takes the next one',
  onService({ replicas: 3, memoryLimit: '1MiB' }, async ({ nodes, pass }) => {
    const program = programOn(nodes[0])
    const queue = program.queue()
    const names = []
    const worker = programOn(nodes[1]).worker(async ({ name }) => void names.push(name))
    await emitted(worker, 'drained')
    const other = program.db.writer(defineMap('other'))
    await other.set('all', new Uint8Array(2 ** 20))
    await expect(queue.add('refused', {})).rejects.toMatchObject({ code: 'ERR_FULL' })
    await other.clear()
    await pass(200)
    await Promise.all([emitted(worker, 'completed'), queue.add('accepted', {})])
    expect(names).toEqual(['accepted'])
  }),
)
