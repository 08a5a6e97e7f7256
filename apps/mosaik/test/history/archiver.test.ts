// @module-tag slow
import { defineMap, fileLog, groupKey } from '@mosaik/node'
import { readLog } from '@mosaik/raft/internal'
import { expect, it } from 'vitest'
import { sqlMachine } from '../../../../packages/sqlite/test/support.ts'
import { newestState } from '../../src/data/history/driver/seek.ts'
import { Coverage } from '../../src/data/history/logic/coverage.ts'
import { createLedger } from './machines.ts'
import { inShop, KEY, keysIn, openBoth, openPrices } from './shop.ts'

const MINUTE_MS = 60_000
const ALONE = { replicas: 1 }
const problemsOf = ({ groups }) => groups.map(({ problem }) => problem ?? '').join()
const openWithLedger = (network) => ({
  ...openPrices(network),
  ledger: network.groups.join({ key: groupKey(KEY), machine: createLedger() }),
})

/** Returns the reasons for each gap, as the listing has them. */
async function gapsOf(shop, filter) {
  const coverage = new Coverage()
  const spans = []
  for await (const round of (await shop.history(filter)).between(-Infinity, Infinity, (log) => coverage.onDamaged(log)))
    spans.push(coverage.add(round, round))
  const { span, gapAfter } = coverage.end()
  return [...[...spans, span].map((each) => each?.gapBefore ?? []), gapAfter].map((reasons) => reasons.join('; ')).filter(Boolean)
}

it('loses no entry at a rate that overruns the default retention within each second', () =>
  inShop(
    openPrices,
    async (shop) => {
      const archiver = await shop.follow({ groupSecrets: [] })
      const { to } = await archiver.saved()
      const [{ network, prices }] = shop.pods
      const values = network.database('shop').writer(defineMap('values'))
      // This is 40 MiB a second, and the log keeps 8 MiB.
      for (let i = 0; i < 200; i++) await Promise.all([values.set('large', new Uint8Array(2 ** 18)), shop.wait(6)])
      await prices.set('hat', 1)
      expect((await archiver.saved()).from - to).toBeLessThan(2_500)
      const state = await shop.stateAt('latest')
      expect([keysIn(state), state.replayed[0].verifiedAt > 0]).toEqual([['hat'], true])
      expect([shop.files('.gz').length, archiver.warnings]).toEqual([1, []])
    },
    ALONE,
  ))

it('loses no entry of a log that is pruned many times a second', () =>
  inShop(
    (network) => ({ ledger: network.groups.join({ key: groupKey(KEY), machine: createLedger(), retention: { entries: 8 } }) }),
    async (shop) => {
      const archiver = await shop.follow()
      await archiver.saved()
      for (let i = 0; i < 300; i++) await shop.pods[0].ledger.execute(1)
      await archiver.saved()
      const { replayed } = await shop.stateAt('latest', { machineNamed: createLedger })
      expect([replayed[0].verifiedAt > 280, shop.files('.gz').length, archiver.warnings]).toEqual([true, 1, []])
    },
  ))

it('makes no replica keep its log while it hangs, and then reports a gap that heals', () =>
  inShop(
    openPrices,
    async (shop) => {
      const [{ network, prices }] = shop.pods
      const values = network.database('shop').writer(defineMap('values'))
      const metric = (name) =>
        Number(new RegExp(`^mosaik_groups_${name}.* (\\S+)$`, 'm').exec(network.discovery.endpoint.metrics.text())[1])
      const afterGaps = []
      const archiver = await shop.follow({ onSaved: (_, isAfterGap) => afterGaps.push(isAfterGap) })
      const before = await archiver.saved()
      shop.world.pause(archiver.network)
      const began = shop.world.now
      for (let i = 0; i < 300; i++) await values.set('large', new Uint8Array(2 ** 18))
      await prices.set('hat', 1)
      expect(shop.world.now - began).toBeLessThan(2_000)
      const reads = metric('history_reads')
      await shop.wait(10_000)
      expect(metric('history_reads')).toBe(reads)
      expect(metric('raft_log_bytes')).toBeLessThan(2 ** 25)

      shop.world.resume(archiver.network)
      await archiver.round((round) => problemsOf(round).includes('no longer have the entries'))
      await archiver.saved()
      expect(archiver.warnings.join()).toContain('the database shop is not saved now')
      expect([keysIn(await shop.stateAt(before.to)), keysIn(await shop.stateAt('latest'))]).toEqual([[], ['hat']])
      await expect(shop.stateAt(before.to + 8_000)).rejects.toThrow(/has no state of .*; the nearest moments are \S+ and \S+/)
      expect(await gapsOf(shop)).toHaveLength(1)
      expect(afterGaps).toEqual([false, true])
    },
    ALONE,
  ))

it('continues its bases after a power cut, and when any replica vanishes', () =>
  inShop(openBoth, async (shop) => {
    await shop.pods[0].sql.execute('CREATE TABLE t (v)')
    const first = await shop.follow()
    await first.saved()
    await expect((await shop.follow()).done).rejects.toThrow('/history/lock')
    first.kill()
    const [open] = shop.files('.open')
    shop.volume.put(open, Buffer.concat([shop.volume.read(open), Buffer.alloc(40, 7)]))
    await shop.pods[0].prices.set('unseen', 1)
    await shop.wait(10_000)
    const second = await shop.follow()
    for (const [i, pod] of shop.pods.entries()) {
      await second.saved()
      shop.world.vanish(pod.network)
      shop.world.disk(pod.name).cutPower()
      await shop.pods[(i + 1) % 3].sql.execute(`INSERT INTO t VALUES (${i})`)
      await second.saved()
      Object.assign(pod, await shop.start(pod.name))
      await pod.network.ready()
    }
    await second.stop()
    const state = await shop.stateAt('latest')
    expect([keysIn(state), state.column('SELECT v FROM t')]).toEqual([['unseen'], [0, 1, 2]])
    expect([shop.files('.gz').length, shop.files('.open')]).toEqual([2, []])
    expect((await gapsOf(shop))[0]).toContain('the archiver was stopped')
  }))

it('stops when its disk is full, and continues once there is space', () =>
  inShop(
    openPrices,
    async (shop) => {
      const first = await shop.follow()
      await first.saved()
      shop.volume.shape({ size: shop.volume.used })
      await expect(first.done).rejects.toMatchObject({ code: 'ERR_STORAGE', message: expect.stringContaining('nothing is saved any more') })
      await shop.pods[0].prices.set('hat', 1)
      shop.volume.shape({ size: Infinity })
      await (await shop.follow()).saved()
      expect(keysIn(await shop.stateAt('latest'))).toEqual(['hat'])
    },
    ALONE,
  ))

it('picks up a group that appears later, and has no moment that lacks its writes', () =>
  inShop(
    openBoth,
    async (shop) => {
      const archiver = await shop.follow()
      await archiver.saved()
      const ledger = shop.pods[0].network.groups.join({ key: groupKey(KEY), machine: createLedger() })
      await ledger.execute(1)
      const acknowledged = shop.world.clock.now() + 100
      await shop.wait(5_000)
      const later = (await shop.moments()).filter(({ from }) => from > acknowledged)
      expect(new Set(later.map(({ restorable }) => restorable.length))).toEqual(new Set([3]))
    },
    ALONE,
  ))

it('keeps the moments of the other groups while one is missing, and still deletes their old files', () =>
  inShop(
    openWithLedger,
    async (shop) => {
      const [{ prices, ledger }] = shop.pods
      const options = { keep: 2 * MINUTE_MS, baseEvery: MINUTE_MS }
      const first = await shop.follow(options)
      await ledger.execute(5)
      const { to } = await first.saved()
      await ledger.close()
      await shop.wait(3 * MINUTE_MS)
      await first.stop()
      const second = await shop.follow(options)
      await prices.set('hat', 1)
      await shop.wait(6 * MINUTE_MS)

      const now = shop.world.clock.now()
      const flag = `--exclude ${ledger.id.slice(0, 10)}`
      await expect(shop.stateAt(now)).rejects.toThrow(new RegExp(`It lacks:\\n  group ledger: .*\\n.*${flag}`))
      await expect(shop.stateAt('latest')).rejects.toThrow(flag)
      for (const time of [now, now - 2 * MINUTE_MS]) expect(keysIn(await shop.stateAt(time, { exclude: ['ledger'] }))).toEqual(['hat'])
      expect(await gapsOf(shop, { exclude: ['ledger'] })).toEqual([])
      const last = await shop.stateAt('latest', { only: ['ledger'], machineNamed: createLedger })
      expect([last.to, last.groups.length]).toEqual([to, 1])
      expect([shop.files('.log').length <= 6, shop.files('.gz').length <= 6]).toEqual([true, true])

      await second.stop()
      await shop.follow({ ...options, exclude: ['ledger'] })
      await shop.wait(4 * MINUTE_MS)
      expect(shop.files().filter((path) => path.includes(ledger.id.slice(0, 10)))).toEqual([])
      expect(keysIn(await shop.stateAt('latest'))).toEqual(['hat'])
    },
    ALONE,
  ))

it('follows neither side of a conflict', () =>
  inShop(openPrices, async (shop) => {
    const join = ({ network }, replicas) => network.groups.join({ key: groupKey(KEY), machine: sqlMachine('CREATE TABLE t (v)'), replicas })
    const rehearsal = join(shop.pods[2], 1)
    await rehearsal.execute('INSERT INTO t VALUES (1)')
    await rehearsal.close()
    const [serving] = [join(shop.pods[0], 2), join(shop.pods[1], 2)]
    await serving.execute('INSERT INTO t VALUES (2)')
    const archiver = await shop.follow({ groupSecrets: [KEY] })
    await archiver.saved()
    const waiting = join(shop.pods[2], 2)
    await archiver.round((round) => problemsOf(round).includes('in conflict'))
    const since = shop.world.clock.now()
    await shop.wait(20_000)
    expect((await shop.moments()).at(-1).to).toBeLessThan(since)
    expect((await shop.moments({ exclude: ['test'] })).at(-1).to).toBeGreaterThan(since + 18_000)
    await waiting.close()
    await archiver.saved()
  }))

it('names a damaged or missing file, and keeps the moments that do not need it', () =>
  inShop(
    openPrices,
    async (shop) => {
      const archiver = await shop.follow({ baseEvery: 150_000 })
      const { to: start } = await archiver.saved()
      for (let i = 0; i < 100; i++) await shop.pods[0].prices.set(`key ${i}`, i).then(() => shop.wait(2_000))
      await archiver.stop()
      const [[, log], [bytes], [description]] = ['.log', '.gz', '.json'].map((ending) => shop.files(ending))
      const flipped = (path) => shop.volume.read(path).map((byte, i, all) => byte ^ Number(i === all.length >> 1))
      const cases = [
        [log, flipped(log), 'is damaged'],
        [log, undefined, 'is missing'],
        [bytes, flipped(bytes), 'is damaged'],
        [bytes, undefined, 'is missing'],
        [description, flipped(description), 'is damaged'],
        [description, undefined, 'is missing'],
      ]
      for (const [path, contents, words] of cases) {
        const good = shop.volume.read(path)
        shop.volume.put(path, contents)
        const name = contents === undefined && path === log ? '' : path.split('/').at(-1)
        await expect(shop.stateAt(start + 130_000)).rejects.toThrow(`${name} ${words}`)
        // Without its description, the oldest base looks like one that `--keep` has deleted.
        const gaps = path === description && contents === undefined ? [] : [expect.stringContaining(`${name} ${words}`)]
        expect(await gapsOf(shop, { onCheckingBase() {} })).toEqual(gaps)
        if (path === log) expect(keysIn(await shop.stateAt(start + 30_000))).toHaveLength(15)
        expect(keysIn(await shop.stateAt('latest'))).toHaveLength(100)
        shop.volume.put(path, good)
      }
      shop.volume.put(log, Buffer.from('mosaik history 2\n'))
      await expect(shop.moments()).rejects.toThrow('has the format 2, but this release reads only format 1')
    },
    ALONE,
  ))

it('reads only the logs since the bases of a moment', () =>
  inShop(
    openPrices,
    async (shop) => {
      const archiver = await shop.follow({ baseEvery: MINUTE_MS })
      await shop.wait(12 * MINUTE_MS)
      await archiver.stop()
      for (const time of ['latest', shop.world.clock.now() - 6 * MINUTE_MS]) {
        const read = new Set()
        await shop.stateAt(time, { onLog: (log) => read.add(log) })
        expect(read.size).toBeLessThanOrEqual(3)
      }
    },
    ALONE,
  ))

it('keeps both passes when its clock steps back, and refuses a time that they share', () =>
  inShop(
    openPrices,
    async (shop) => {
      const archiver = await shop.follow()
      await archiver.saved()
      await shop.wait(20_000)
      const first = await archiver.saved()
      await shop.pods[0].prices.set('hat', 1)
      shop.world.stepClock(archiver.network, -10_300)
      const second = await archiver.saved()
      await shop.wait(20_000)
      expect(second.to).toBeLessThan(first.to)
      expect([keysIn(await shop.stateAt(first.to)), keysIn(await shop.stateAt(second.to))]).toEqual([[], ['hat']])
      await expect(shop.stateAt(first.to - 2_100)).rejects.toThrow('has shown')
      expect([keysIn(await shop.stateAt(first.to + 2_100)), keysIn(await shop.stateAt('latest'))]).toEqual([['hat'], ['hat']])
      expect(await gapsOf(shop)).toEqual(["the archiver's clock stepped back"])
    },
    ALONE,
  ))

it('refuses to start if the replicas lack its reads, as those of version 0.14 do', () =>
  inShop(
    openPrices,
    async (shop) => {
      shop.pods[0].network.discovery.endpoint.unhandle('/mosaik/history/1.0')
      await expect((await shop.follow()).done).rejects.toThrow(/has not started.*\n {2}database shop: .* runs a release before 0.15/)
    },
    ALONE,
  ))

it('has both sides of a partition once they have merged, whichever side it has followed', async () => {
  const open = (network) => ({ prices: network.database('shop', { quorum: 1 }).writer(defineMap('prices')) })
  for (const followed of [0, 2])
    await inShop(open, async (shop) => {
      const { world, pods } = shop
      await shop.wait(5_000)
      const archiver = await shop.follow({ groupSecrets: [] })
      await archiver.saved()
      world.partition(followed === 2 ? [pods[2].network, archiver.network] : pods[2].network)
      await shop.wait(10_000)
      await pods[2].prices.group.recover()
      await Promise.all([pods[0].prices.set('left', 1), pods[2].prices.set('right', 1)])
      await archiver.saved()
      expect(keysIn(await shop.stateAt('latest'))).toEqual([followed === 2 ? 'right' : 'left'])
      world.heal()
      await shop.wait(60_000)
      await archiver.saved()
      expect(new Set(keysIn(await shop.stateAt('latest')))).toEqual(new Set(['left', 'right']))
      expect(shop.files('.gz')).toHaveLength(followed === 2 ? 2 : 1)
    })
})

it.each(['an empty', 'a restored'])('warns that the latest state follows a start with %s disk, and leads to the lost data', (kind) =>
  inShop(
    openPrices,
    async (shop) => {
      const warningsOfLatest = async () => {
        const warnings = []
        await newestState(await shop.history(), (text) => warnings.push(text))
        return warnings
      }
      const archiver = await shop.follow({ baseEvery: MINUTE_MS })
      const disk = kind === 'an empty' ? shop.world.disk('empty') : shop.world.disk('a').copy()
      await shop.pods[0].prices.set('hat', 1)
      await shop.wait(2 * MINUTE_MS)
      expect([shop.files('.json').length > 1, await warningsOfLatest()]).toEqual([true, []])

      const storage = (id) => fileLog(`/data/${id}`, { disk: disk.mount() })
      await shop.restart(shop.pods[0], { groups: { storage } })
      // The simulated replica has a new address, which only a new archiver learns.
      await archiver.stop()
      await shop.pods[0].network.ready()
      await shop.follow({ baseEvery: MINUTE_MS })
      await shop.wait(3 * MINUTE_MS)
      expect(keysIn(await shop.stateAt('latest'))).toEqual([])
      const warnings = await warningsOfLatest()
      expect(warnings).toEqual([expect.stringMatching(/^the database shop.* may lack earlier data/)])
      const until = Date.parse(/--until (\S+)"/.exec(warnings[0])[1])
      const before = (await shop.moments()).findLast(({ to }) => to <= until)
      expect(keysIn(await shop.stateAt(before.to))).toEqual(['hat'])
    },
    ALONE,
  ),
)

it('explains a gap by its lasting reason', () =>
  inShop(
    openPrices,
    async (shop) => {
      await (await shop.follow()).saved()
      await shop.pods[0].network.database('vault', { secret: 'hush' }).writer(defineMap('gold')).set('bar', 1)
      await shop.wait(20_000)
      expect(await gapsOf(shop)).toEqual([
        expect.stringMatching(/^database \w+: it has a secret; pass it in MOSAIK_CLI_COLLECTION_SECRET or with --collection-secret$/),
      ])
    },
    ALONE,
  ))

it('says that a link has ended without the advice to repeat the request', () =>
  inShop(
    openWithLedger,
    async (shop) => {
      const [pod] = shop.pods
      const archiver = await shop.follow()
      await archiver.saved()
      const source = {
        member: pod.network.discovery.endpoint.id,
        group: pod.ledger.id,
        key: groupKey(KEY),
        signal: new AbortController().signal,
      }
      using reader = await readLog(archiver.network.discovery.endpoint, source, {})
      await reader.next()
      shop.kill(pod)
      await expect(reader.next()).rejects.toThrow(/^the link to \w+ has ended \(.*\)$/)
    },
    ALONE,
  ))
