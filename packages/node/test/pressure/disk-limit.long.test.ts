import { expect, it } from 'vitest'
import { defineLocks, defineMap, defineWorkQueue, fileLog, groupKey, secretKey } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'
import { inDeployment } from '../deployment.ts'

const Files = defineMap('files')
const SMALL_LOG = { retention: { bytes: 16_000 } }
const kB = (count) => new Uint8Array(1_000 * count)
const outcome = (write) =>
  write.then(
    () => 'written',
    ({ code }) => code,
  )
const failures = ({ node }, of = 'store_failures') => new RegExp(`^mosaik_groups_${of}\\{`, 'm').test(node.metrics.text())

/** Plays a story. `start(name)` starts a replica on the disk of that name, which has `size` unless the story has shaped it. */
async function play({ size, hasSpace = true, segmentBytes = 65_536, replicas = 3 }, story) {
  await using world = simWorld({ seed: expect.getState().currentTestName })
  const running = new Map()
  const start = async (name, shape = { size }, wrap = (disk) => disk) => {
    const volume = world.disk(name)
    volume.shape(shape)
    const disk = wrap({ ...volume.mount({ clock: world.clock }), ...(!hasSpace && { space: undefined }) })
    const warnings = []
    const node = await world.node('shop', {
      logger: { debug() {}, info() {}, error() {}, warn: (...parts) => warnings.push(parts.join(' ')) },
      replicas,
      secretKey: secretKey(`key of ${name}`),
      bootstrap: [...running.values()].flatMap((other) => other.local.addresses),
      groups: { storage: (id) => fileLog(`/${id}`, { disk, segmentBytes }) },
    })
    running.set(name, node)
    return { node, volume, warnings }
  }
  const kill = (name) => {
    world.crash(running.get(name))
    world.disk(name).killAll()
    running.delete(name)
  }
  const startThree = async () => [await start('a'), await start('b'), await start('c')]
  await world.run(() => story({ world, start, startThree, kill }), { within: '5h' })
}

/** Writes values of 10 kB until one is refused, and returns that error. */
async function fill(world, write, most = 200) {
  for (let n = 0; n < most; n++) {
    const error = await write(n, kB(10)).then(
      () => undefined,
      (cause) => cause,
    )
    if (error !== undefined) return error
    await world.run('100ms')
  }
  return undefined
}

it.each([true, false])('full volumes refuse growth, survive overwrites and restarts, and drain (Disk.space: %s)', (hasSpace) =>
  play({ size: 1_000_000, segmentBytes: 16_384, hasSpace }, async ({ world, startThree, kill }) => {
    let all = await startThree()
    const open = () => all.map(({ node }) => node.database('shop', SMALL_LOG))[0]
    let db = open()
    const { id } = await db.writer(defineWorkQueue('jobs')).add('mail')
    const refusal = await fill(world, (n, value) => db.writer(Files).insert(n, value))
    expect(refusal).toMatchObject({ code: 'ERR_FULL', message: expect.stringContaining('disk') })
    if (hasSpace) expect(all[0].warnings[0]).toContain('will soon reject')
    // The overwrites are larger than the volume. They may continue only while snapshots fit.
    // Each is small beside the 90 kB between the steps full and exhausted.
    expect((await fill(world, () => db.writer(Files).insert(0, kB(2)), 600))?.code).toBe(hasSpace ? undefined : 'ERR_FULL')
    expect(all.map((each) => failures(each))).toEqual([false, false, false])
    expect(all.filter((each) => failures(each, 'snapshots_failed')).length).toBeOneOf(hasSpace ? [0] : [2, 3])

    for (const name of 'abc') kill(name)
    all = await startThree()
    db = open()
    await world.run('20s')
    expect((await fill(world, (n, value) => db.writer(Files).insert(`new ${n}`, value), 10))?.code).toBe('ERR_FULL')
    await (await db.writer(defineLocks('locks')).acquire('report')).release()
    db.writer(defineWorkQueue('jobs')).work(() => 'sent')
    expect(await db.writer(defineWorkQueue('jobs')).result(id)).toBe('sent')
    expect(await db.writer(Files).compareExchange(1, kB(10), undefined)).toMatchObject({ result: true })
    await db.writer(Files).removeMany(Array.from({ length: 20 }, (_, n) => n))
    await world.run('30s')
    expect(await outcome(db.writer(Files).insert('more', kB(10)))).toBe('written')
    expect(all.map((each) => failures(each))).toEqual([false, false, false])
  }),
)

it('full volumes refuse the orders of web pods, while workers finish the waiting jobs', () =>
  inDeployment(
    async (shop) => {
      for (const pod of shop.workers) await shop.stop(pod)
      const waiting = await shop.order()
      const files = shop.web[0].db.writer(Files, { copy: false })
      expect(await fill(shop.world, (n, value) => files.insert(n, value))).toMatchObject({
        code: 'ERR_FULL',
        message: expect.stringContaining('disk'),
      })
      expect(await outcome(shop.order())).toBe('ERR_FULL')
      await shop.start('worker')
      await shop.world.run('3s')
      expect(shop.handled.mails).toEqual([waiting])
      await files.clear()
      await shop.world.run('30s')
      expect(await outcome(shop.order())).toBe('written')
    },
    { volume: 1_500_000, database: SMALL_LOG },
  ))

it.each([true, false])('standalone collections share their volume (Disk.space: %s)', (hasSpace) =>
  play({ size: 1_500_000, hasSpace, replicas: 1 }, async ({ world, start }) => {
    const only = await start('a')
    const [large, small] = ['large', 'small'].map((name) => only.node.collections.writer(defineMap(name), SMALL_LOG))
    await small.insert(0, 0)
    expect((await fill(world, (n, value) => large.insert(n, value)))?.code).toBe('ERR_FULL')
    expect(await outcome(small.insert(1, 0))).toBe('ERR_FULL')
    await large.clear()
    await world.run('30s')
    expect([await outcome(small.insert(1, 0)), failures(only)]).toEqual(['written', false])
  }),
)

it('one voter whose volume is smaller than the usual log keeps up, and stops growth until the volume is enlarged', () =>
  play({ segmentBytes: 2 ** 24 }, async ({ world, start }) => {
    const all = [await start('a'), await start('b'), await start('c', { size: 1_500_000 })]
    const [files] = all.map(({ node }) => node.database('shop').writer(Files))
    expect(await fill(world, (n, value) => files.insert(n % 5, value), 150)).toBeUndefined()
    // A refusal may end as soon as an early snapshot has shortened the log, so the writes continue until one lasts.
    const insist = (n, value) => files.insert(n, value).catch(() => world.run('5s').then(() => files.insert(n, value)))
    expect((await fill(world, insist)).message).toContain(`the disk of the voter ${all[2].node.local.id}`)
    expect(all[2].node.metrics.text()).toMatch(/^mosaik_groups_disk_shortage\S* 2/m)
    all[2].volume.shape({ size: 4_000_000 })
    await world.run('15s')
    expect([await outcome(files.insert('more', 1)), failures(all[2])]).toEqual(['written', false])
  }))

it('a disk that another program has filled refuses no write until the voters with room are not a majority', () =>
  play({ size: 4_000_000 }, async ({ world, startThree }) => {
    const all = await startThree()
    const files = all.map(({ node }) => node.database('shop').writer(Files))
    await files[0].insert('first', 1)
    const outcomesAfter = async ({ volume }) => {
      volume.put('/other', new Uint8Array(3_900_000 - volume.used))
      await world.run('3s')
      return Promise.all(files.map((each, i) => outcome(each.insert(`${world.now} ${i}`, 1))))
    }
    expect(await outcomesAfter(all[0])).toEqual(['written', 'written', 'written'])
    expect(all[0].warnings.join()).toContain('unless a majority')
    expect(await outcomesAfter(all[1])).toEqual(['ERR_FULL', 'ERR_FULL', 'ERR_FULL'])
  }))

it('a group keeps running while its snapshots fail, and prunes its log when the disk works again', () =>
  play({ replicas: 1 }, async ({ world, start }) => {
    let isBroken = true
    const broken = () => Promise.reject(Object.assign(new Error('EIO'), { code: 'EIO' }))
    const only = await start('a', {}, (disk) => ({ ...disk, rename: (from, to) => (isBroken ? broken() : disk.rename(from, to)) }))
    const machine = { name: 'void', apply: () => 0, query: () => 0, snapshot: () => null, install() {} }
    const group = only.node.groups.join({ key: groupKey('void'), machine, ...SMALL_LOG })
    expect(await fill(world, (_, value) => group.execute(value), 10)).toBeUndefined()
    await world.run('5s')
    const [{ store }] = only.node.groups.describe()
    expect([store.first, failures(only), only.volume.paths().filter((path) => path.includes('snapshot'))]).toEqual([1, false, []])
    expect(only.warnings[0]).toContain('could not be saved')
    isBroken = false
    await world.run('20s')
    expect(store.bytes).toBeLessThan(60_000)
  }))

it('a slow disk saves only the newest of the snapshots that have waited', () =>
  play({ replicas: 1 }, async ({ world, start }) => {
    const slow = Promise.withResolvers()
    let saves = 0
    const only = await start('a', {}, (disk) => ({
      ...disk,
      rename: (from, to) => slow.promise.then(() => ((saves += Number(to.endsWith('.snap'))), disk.rename(from, to))),
    }))
    const files = only.node.collections.writer(Files, SMALL_LOG)
    await fill(world, (_, value) => files.insert(0, value), 40)
    await world.run('2s')
    slow.resolve()
    await world.run('2s')
    expect(saves).toBe(2)
    expect(only.node.groups.describe()[0].store.bytes).toBeLessThan(60_000)
  }))

it.each([true, false])('a returning member deletes outdated data that leaves no room for the snapshot (Disk.space: %s)', (hasSpace) =>
  play({ hasSpace }, async ({ world, start, startThree, kill }) => {
    const all = await startThree()
    const [files] = all.map(({ node }) => node.database('shop', SMALL_LOG).writer(Files))
    await fill(world, (n, value) => files.insert(n, value), 30)
    kill('c')
    await fill(world, (n, value) => files.insert(n, value), 40)
    const { node, warnings } = await start('c', { size: all[2].volume.used + 300_000 })
    const returned = node.database('shop', SMALL_LOG).writer(Files)
    await world.run('30s')
    expect([node.isReady, returned.size]).toEqual([true, 40])
    expect(warnings.join()).toContain('rejoins as a new member')
  }),
)

it('a removed value leaves the files of an idle replica within 40 minutes and its memory within two hours, without further snapshots', () =>
  play({ replicas: 1, segmentBytes: 2 ** 24 }, async ({ world, start, kill }) => {
    const { node, volume } = await start('a')
    const files = node.database('shop').writer(Files)
    const isStored = () => volume.paths().some((path) => Buffer.from(volume.read(path)).includes('a secret'))
    const alone = node.collections.writer(Files)
    const given = Object.entries({ kept: 1, removed: 'a secret'.repeat(3) })
    const [inDatabase, standalone] = [await files.extend(given), await alone.extend(given)]
    const remembered = async () => [
      (await files.watch({ since: inDatabase.version }).next()).value.type,
      (await alone.watch({ since: standalone.version }).next()).value.type,
      Math.max(
        ...node.metrics
          .text()
          .matchAll(/^mosaik_groups_raft_log_entries\S+ (\d+)/gm)
          .map(([, count]) => Number(count)),
      ) > 2,
    ]
    for (const map of [files, alone]) await map.removeMany(['removed'])
    expect(isStored()).toBe(true)
    await world.run('40m')
    expect(isStored()).toBe(false)
    expect(await remembered()).toEqual(['write', 'write', true])
    await world.run('40m')
    const paths = volume.paths()
    await world.run('41m')
    expect(await remembered()).toEqual(['reset', 'reset', false])
    expect(volume.paths()).toEqual(paths)
    kill('a')
    const again = (await start('a')).node.database('shop').writer(Files)
    await again.when.online()
    expect([...again.keys()]).toEqual(['kept'])
  }))
