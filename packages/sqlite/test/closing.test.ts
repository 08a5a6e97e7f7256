import { fileLog } from '@mosaik/raft'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { startCluster } from './cluster.ts'
import { contents, sqlMachine } from './support.ts'

const INSERT = 'INSERT INTO t VALUES (1)'
/** A slow disk commits a mark together with the commands behind it. */
const storage = ({ disk, endpoint: { clock } }) => fileLog('/log', { disk: disk.mount({ clock, latency: { min: 10, max: 30 } }) })

function countingMachine() {
  const machine = sqlMachine('CREATE TABLE t (v)')
  const { apply } = machine
  machine.applied = 0
  machine.apply = (...args) => {
    machine.applied++
    return apply(...args)
  }
  return machine
}

describe.each(Array.from({ length: sized(1, 10) }, (_, i) => i + 1))('under load, with seed %d', (seed) => {
  // The leader is 0.
  it.each(['012', '0 1 2', '1 2 0', '1 0 2', '12 0', '01 2'])(
    'members that stop in the order %s save all they have applied',
    { tags: ['slow'] },
    async (order) => {
      const cluster = await startCluster(countingMachine, { seed, storage, latency: { min: 2, max: 20 } })
      const leader = await cluster.settled()
      const members = [leader, ...cluster.members.filter((member) => member !== leader)]
      let acknowledged = 0
      let stopWriting
      const write = () => {
        for (const { group } of members)
          group.execute(INSERT).then(
            () => acknowledged++,
            () => {},
          )
        stopWriting = cluster.world.clock.after(4, write)
      }
      write()
      for (const step of order.split(' ')) {
        await cluster.pass(250)
        const began = cluster.now
        await cluster.run(Promise.all(Array.from(step, (i) => members[i].group.close())))
        expect(cluster.now - began).toBeLessThan(1_000)
      }
      stopWriting()
      const rows = members.map((member) => contents(cluster.fileOf(member)).t.length)
      expect(rows).toEqual(members.map(({ machine }) => machine.applied))
      expect(acknowledged).toBeGreaterThan(0)
      expect(rows.filter((count) => count >= acknowledged).length).toBeGreaterThanOrEqual(order === '012' ? 3 : 2)
      expect(cluster.logged.join()).not.toContain('only in its log')
    },
  )
})

it('a member without a quorum warns, keeps its log, and writes no checkpoint', { tags: ['slow'] }, async () => {
  const cluster = await startCluster()
  const leader = await cluster.settled()
  await cluster.pass('3s')
  await cluster.write(leader, INSERT)
  for (const member of cluster.members) if (member !== leader) cluster.crash(member)
  await cluster.leave(leader)
  expect(cluster.logged.join()).toContain('only in its log')
  expect(contents(cluster.fileOf(leader)).t).toEqual([])
  for (const member of cluster.members) await cluster.restart(member)
  expect(await cluster.read(await cluster.settled(), 'SELECT v FROM t')).toEqual([1])
})
