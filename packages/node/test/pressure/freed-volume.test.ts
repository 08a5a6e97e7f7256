import { silentLogger } from '@mosaik/core'
import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { StoreVolume } from '../../../raft/src/driver/node/volume.ts'
import { DISK } from '../../../raft/src/logic/disk-use.ts'
import { defineMap, defineWorkQueue, fileLog } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const SIZE = 16 * 2 ** 20

/** Plays a story with three replicas, whose volumes another program can fill and free. */
async function play(story) {
  await using world = simWorld({ seed: 1 })
  const run = async () => {
    const disks = ['a', 'b', 'c'].map((name) => world.disk(name))
    const nodes = []
    for (const disk of disks) {
      disk.shape({ size: SIZE })
      const storage = (id) => fileLog(`/data/${id}`, { disk: disk.mount() })
      const bootstrap = nodes.flatMap((node) => node.local.addresses)
      nodes.push(await world.node('shop', { replicas: 3, logger: false, bootstrap, groups: { storage } }))
    }
    const [db] = nodes.map((node) => node.database('shop'))
    const orders = db.writer(defineMap('orders'))
    await orders.extend(Array.from({ length: 1000 }, (_, n) => [-1 - n, 'x'.repeat(200)]))
    let writes = 0
    /** Resolves with the codes of the writes that fail. */
    const writeFor = async (seconds) => {
      const codes = []
      for (let tenth = 0; tenth < 10 * seconds; tenth += 2) {
        await orders.set(writes++, 'tea').catch(({ code }) => codes.push(code))
        await world.run('200ms')
      }
      return codes
    }
    const fill = (disk, left = 0) => disk.put('/data/other.log', new Uint8Array(SIZE - disk.used - left))
    await story({ db, disks, writeFor, fill, free: (disk) => disk.put('/data/other.log', undefined) })
  }
  await world.run(run, { within: '1h' })
}

it.each(sized([0.5, 36], [0.5, 20, 36]))(
  'freeing one volume after %d s refuses no write, and forgets no completed job',
  { tags: ['slow'] },
  (seconds) =>
    play(async ({ db, disks, writeFor, fill, free }) => {
      const jobs = db.writer(defineWorkQueue('jobs'))
      await using _worker = jobs.work(() => 'x'.repeat(2_000))
      for (let n = 0; n < 100; n++) await jobs.add(n)
      await writeFor(5)
      expect(jobs.counts.completed).toBe(100)
      fill(disks[2])
      const failures = await writeFor(seconds)
      free(disks[2])
      failures.push(...(await writeFor(20)))
      expect([failures, jobs.counts.completed]).toEqual([[], 100])
    }),
)

it('writes work again before the next attempt at a snapshot, when all volumes are freed', { tags: ['slow'] }, () =>
  play(async ({ disks, writeFor, fill, free }) => {
    await writeFor(2)
    for (const disk of disks) fill(disk, 100_000)
    expect(await writeFor(33)).toContain('ERR_FULL')
    disks.forEach(free)
    await writeFor(9) // an idle group measures its volume only every 8 s
    expect(await writeFor(10)).toEqual([])
  }),
)

it('a volume stays full while a snapshot is being saved to it', async () => {
  const clock = { monotonic: () => 0 }
  const volume = new StoreVolume(clock, silentLogger)
  const user = { held: 0, needed: 300e6, written: 0, unwritten: 0, reusable: 0, onUseChanged() {} }
  const useWith = async (free) => {
    await volume.measure({ space: async () => ({ size: 4e9, free }) })
    return volume.use
  }
  volume.users.add(user)
  expect(await useWith(470e6)).toBe(DISK.full)
  Object.assign(user, { needed: 10e6, written: 290e6 })
  expect(await useWith(180e6)).toBe(DISK.full)
  expect(await useWith(2e9)).toBe(0)
})
