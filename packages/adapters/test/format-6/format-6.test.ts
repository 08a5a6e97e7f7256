import { readFileSync } from 'node:fs'
import { groupKey } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { Worker } from 'bullmq'
import { expect, it } from 'vitest'
import { putFiles } from '../../../raft/test/releases/format-2/stores.ts'
import { keptFile, ledger, NAMES, startProgram } from './program.ts'

const PARTS = ['snapshot', 'tail']

it.each(['0.7.0', '0.8.0', '0.9.0', '0.10.0', '0.11.0', '0.12.0', '0.13.0', '0.14.0', '0.15.0'])(
  'an unchanged program of %s keeps its group ids, and opens its stores whole',
  { tags: ['slow'] },
  async (version) => {
    const stored = JSON.parse(readFileSync(keptFile(`${version}.json`), 'utf8'))
    await using world = simWorld({ seed: 1 })
    NAMES.forEach((name, i) => putFiles(world.disk(name), stored.members[i]))
    await world.run(async () => {
      const warnings = []
      const program = await startProgram(world, warnings)
      const { ids, group, backend, queue, accounts, map, vec, set, cell, once, ranks, locks, jobs, topic } = program
      expect([ids, warnings]).toEqual([stored.ids, []])
      expect([(await group.query(null)).result, group.rulesVersion]).toEqual([['first 0', 'snapshot 2', 'tail 2'], 2])
      expect(Object.fromEntries(accounts)).toEqual({ snapshot: 100, tail: 100, count: 70 })
      expect(Object.fromEntries(map)).toEqual({ snapshot: 1, tail: 1, count: 70 })
      expect([[...vec], [...set], cell.get(), once.get()]).toEqual([PARTS, PARTS, 'tail', 'snapshot'])
      expect([...ranks]).toEqual(PARTS.toReversed().map((part) => [part.length, part, part]))
      expect(PARTS.map((id) => jobs.get(id))).toMatchObject(PARTS.map((data) => ({ data, state: 'waiting' })))
      expect(await Array.fromAsync(topic.read({ from: 0, to: topic.end }), ({ value }) => value)).toEqual(PARTS)
      expect((await locks.acquire('lock')).token).toBeGreaterThan(stored.token)

      expect(await queue.getCompleted()).toMatchObject([{ id: 'done', returnvalue: 'sent' }])
      const id = Number(version.split('.')[1]) < 14 ? 'failed' : 'bounced' // BullMQ now reserves the first
      expect(await queue.getFailed()).toMatchObject([{ id, failedReason: 'no address' }])
      const worker = new Worker('mail', null, { connection: {} }, backend)
      for (const part of PARTS) expect((await worker.getNextJob('token')).data).toBe(part)
      await Promise.all([worker.close(true), queue.close()])
    })
  },
)

it.each(['0.8.0', '0.9.0', '0.10.0', '0.11.0', '0.12.0', '0.13.0', '0.14.0', '0.15.0'])(
  'a group starts from a backup of %s, with its rules',
  async (version) => {
    await using world = simWorld({ seed: 1 })
    await world.run(async () => {
      const { groups } = await world.node('restored', { replicas: 1 })
      const group = groups.join({ key: groupKey('restored'), machine: ledger(), restore: readFileSync(keptFile(`${version}.backup`)) })
      await group.execute('later')
      expect((await group.query(null)).result).toEqual(['first 0', 'snapshot 2', 'tail 2', 'later 2'])
    })
  },
)
