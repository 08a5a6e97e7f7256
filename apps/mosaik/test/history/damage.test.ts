// @module-tag slow
/** The archiver must not build on files that are damaged or gone, nor call a group saved that it cannot read. */
import { groupKey } from '@mosaik/node'
import { expect, it } from 'vitest'
import { latestMoment } from '../../src/data/history/driver/seek.ts'
import { createLedger } from './machines.ts'
import { inShop, KEY, keysIn, openPrices } from './shop.ts'

const ALONE = { replicas: 1 }
const nameOf = (path) => path.split('/').at(-1)
const remove = (shop, path) => shop.volume.put(path, undefined)

function flip(shop, path) {
  const flipped = shop.volume.read(path).map((byte, i, all) => byte ^ Number(i === all.length >> 1))
  shop.volume.put(path, flipped)
}

/** Leaves two finished logs and an open one, each with writes. */
async function fill(shop, archiver) {
  await archiver.saved()
  for (let i = 0; i < 13; i++) await shop.pods[0].prices.set(`key ${i}`, i).then(() => shop.wait(10_000))
}

async function expectHealed(shop, archiver, words) {
  await shop.pods[0].prices.set('hat', 1)
  await archiver.saved()
  expect(archiver.warnings.filter((text) => text.includes('file') || text.includes('a log'))).toEqual([
    expect.stringMatching(`^the database shop needs a new copy, because .*${words}`),
  ])
  expect(keysIn(await shop.stateAt('latest'))).toHaveLength(14)
}

it.each([
  ['.gz', flip, 'is damaged'],
  ['.gz', remove, 'is missing'],
  ['.json', flip, 'is damaged'],
  ['.json', remove, 'is missing'],
  ['.log', flip, 'is damaged'],
  ['.log', remove, 'is missing'],
])('takes a new base at its start if a %s file that it needs is spoiled (%$)', (ending, spoil, words) =>
  inShop(
    openPrices,
    async (shop) => {
      const first = await shop.follow()
      await fill(shop, first)
      await first.stop()
      const [path, next] = shop.files(ending)
      spoil(shop, path)
      const basesWhenSaved = []
      const old = new Set(shop.files('.json'))
      const second = await shop.follow({ onSaved: () => basesWhenSaved.push(shop.files('.json').filter((each) => !old.has(each)).length) })
      await shop.wait(10_000)
      // Only the next log can say where a deleted one was.
      await expectHealed(shop, second, `${nameOf(ending === '.log' && spoil === remove ? next : path)} ${words}`)
      expect(basesWhenSaved).toEqual([1])
    },
    ALONE,
  ),
)

it('saves rounds during a long check at its start, but calls no group saved before that has ended', () =>
  inShop(
    openPrices,
    async (shop) => {
      const first = await shop.follow()
      await first.saved()
      await first.stop()
      const mount = shop.volume.mount()
      const readable = Promise.withResolvers()
      const open = async (path, mode) => {
        const file = await mount.open(path, mode)
        const read = (offset, length) => readable.promise.then(() => file.read(offset, length))
        return path.endsWith('.gz') ? { ...file, read } : file
      }
      const saved = []
      const second = await shop.follow({ disk: { ...mount, open }, onSaved: (title) => saved.push(title) })
      await second.saved()
      expect(saved).toEqual([])
      readable.resolve()
      await second.saved()
      expect([saved, shop.files('.gz').length]).toEqual([['database shop'], 1])
    },
    ALONE,
  ))

it.each(['.gz', '.json', '.log', '.open'])('takes a new base when a %s file is deleted while it runs', (ending) =>
  inShop(
    openPrices,
    async (shop) => {
      const archiver = await shop.follow()
      await fill(shop, archiver)
      const [path] = shop.files(ending)
      remove(shop, path)
      await shop.wait(65_000)
      await expectHealed(shop, archiver, `${nameOf(path).replace('.open', '')} is missing`)
    },
    ALONE,
  ),
)

it('takes no new base for files that its last base does not need, and checks only that base for --max-lag', () =>
  inShop(
    openPrices,
    async (shop) => {
      const first = await shop.follow({ baseEvery: 100_000 })
      await fill(shop, first)
      const [older, newer] = shop.files('.gz')
      remove(shop, shop.files('.log')[0])
      flip(shop, older)
      await shop.wait(55_000)
      await first.stop()
      const second = await shop.follow()
      await shop.wait(10_000)
      await second.stop()
      expect([[...first.warnings, ...second.warnings].filter((text) => text.includes('copy')), shop.files('.gz')]).toEqual([
        [],
        [older, newer],
      ])

      const history = await shop.history()
      const { moment } = await latestMoment(history)
      const checked = new Set()
      await history.checkBases(moment, (name) => checked.add(`${name}.gz`))
      expect([...checked]).toEqual([nameOf(newer)])
      flip(shop, newer)
      await expect(history.checkBases(moment, () => {})).rejects.toThrow(`${newer} is damaged`)
    },
    ALONE,
  ))

it('misses the group of a key until it appears, and refuses a wrong one unless its group was missing before', () =>
  inShop(
    openPrices,
    async (shop) => {
      const first = await shop.follow({ groupSecrets: [KEY] })
      await shop.wait(30_000)
      expect(first.warnings).toEqual([expect.stringContaining('the group of key 1 of --group-secret is not saved now')])
      const { message } = await latestMoment(await shop.history()).catch((error) => error)
      const [, id] = /group of key 1 of --group-secret: no running group[^]*--exclude (\w+)/.exec(message)
      expect(await shop.moments({ exclude: [id] })).not.toEqual([])
      const join = () => shop.pods[0].network.groups.join({ key: groupKey(KEY), machine: createLedger() })
      const ledger = join()
      await ledger.execute(1)
      await first.round(({ groups }) => groups.length === 2 && groups.every(({ problem }) => problem === undefined))
      await first.stop()
      expect(await shop.moments()).not.toEqual([])
      const wrong = { groupSecrets: ['wrong'] }
      await expect((await shop.follow(wrong)).done).rejects.toThrow('it has another key')

      await ledger.close()
      const second = await shop.follow({ groupSecrets: [KEY] })
      await shop.wait(10_000)
      await second.stop()
      expect(second.warnings.join()).toContain('the group ledger is not saved now')
      expect(second.warnings.join()).not.toContain('of key 1')
      await join().execute(1)
      const third = await shop.follow(wrong)
      await shop.wait(10_000)
      await third.stop()
      expect(third.warnings.join()).toContain('the group ledger is not saved now')
    },
    ALONE,
  ))

it('misses the database of a secret until it appears', () =>
  inShop(
    openPrices,
    async (shop) => {
      const follower = await shop.follow({ secrets: ['former', 'present'] })
      await shop.wait(30_000)
      await expect(latestMoment(await shop.history())).rejects.toThrow('group of --collection-secret: no running group')
      await shop.pods[0].network.database('vault', { secret: 'present' }).ready()
      expect((await follower.saved()).groups).toHaveLength(2)
      await follower.stop()
    },
    ALONE,
  ))
