import { simDisk } from '@mosaik/core/testing'
import type { SimDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import type { LogStore } from '../../src/storage/types.ts'
import { Journal } from '../group/world.ts'
import { History, work } from '../storage/history.ts'
import { current, MixedGroup, released } from './mixed.ts'

const filesOf = (disk: SimDisk): [string, string][] =>
  disk
    .paths()
    .filter((path) => !path.endsWith('/lock'))
    .map((path) => [path, Buffer.from(disk.read(path)).toString('base64')])

/** Release 0.1.0 takes a frame that it cannot read for half written when a whole sector of it is zero, and cuts it off. */
const ZEROS = '\0'.repeat(2_048)

it.each([1, 20, 200])('release 0.1.0 refuses a store in which this version has written %i entries, and changes nothing', async (count) => {
  const disk = simDisk({ seed: count })
  await using group = new MixedGroup(`refused ${count}`, 'memory', (program, groups) => {
    const machine = new Journal()
    const joined = groups.join({
      key: program.groupKey('store'),
      consensus: 'fast',
      machine,
      storage: program.fileLog('/log', { disk: disk.mount() }),
    })
    return {
      group: joined,
      write: async (line) => (await joined.execute(line)).reply > 0,
      lines: () => machine.lines,
    }
  })
  const { world } = group
  await world.run(async () => {
    const { run } = await group.add(current)
    for (let i = 0; i < count; i++) await run!.write(`${i} ${ZEROS}`)
  })
  disk.killAll()
  const before = filesOf(disk)
  expect(before.length).toBeGreaterThan(0)
  const owner = group.places[0]!.endpoint.id
  await expect(released.fileLog('/log', { disk: disk.mount() }).open({ owner })).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  expect(filesOf(disk)).toEqual(before)
})

const entry = (index: number): Parameters<LogStore['append']>[0] => [{ index, term: 1, bytes: new Uint8Array(2_048) }]

/** What this version does with a store of release 0.1.0, which holds entries 1 to 8. */
const changes: readonly (readonly [string, (store: LogStore) => Promise<unknown>])[] = [
  ['bound to its group', async () => {}],
  ['added an entry to', (store) => store.append(entry(9))],
  ['pruned', (store) => store.prune(8)],
  ['saved a snapshot in', (store) => store.saveSnapshot({ at: { index: 8, term: 1 }, chunks: [new Uint8Array(700)] })],
  [
    'begun another history in',
    async (store) => store.succeed?.({ at: { index: 4, term: 1 }, chunks: [] }, { name: 'b', hardState: new Uint8Array(1) }),
  ],
]

it.each(changes)('release 0.1.0 refuses a store of its own that this version has %s, and changes nothing', async (name, change) => {
  for (const end of ['closed', 'killed', 'cut off from power']) {
    const disk = simDisk({ seed: `${name} ${end}` })
    const old = released.fileLog('/log', { disk: disk.mount(), segmentBytes: 8_192 })
    await old.open({ owner: 'me' })
    for (let index = 1; index <= 8; index++) await old.append(entry(index))
    await old.close()

    const store = current.fileLog('/log', { disk: disk.mount(), segmentBytes: 8_192 })
    await store.open({ owner: 'me', group: 'ours' })
    await change(store)
    if (end === 'closed') await store.close()
    else if (end === 'killed') disk.killAll()
    else disk.cutPower()

    const before = filesOf(disk)
    await expect(released.fileLog('/log', { disk: disk.mount() }).open({ owner: 'me' }), end).rejects.toMatchObject({ code: 'ERR_STORAGE' })
    expect(filesOf(disk), end).toEqual(before)
  }
})

it(
  'a store that release 0.1.0 has begun keeps what either version acknowledged, whatever faults the lives of both meet',
  { tags: ['slow'] },
  async () => {
    for (let seed = 0; seed < 60; seed++) {
      const disk = simDisk({ seed })
      const history = new History()
      for (const [life, { fileLog }] of [released, released, current, current, current].entries()) {
        disk.plan(undefined)
        const store = fileLog('/log', { segmentBytes: 8_192, disk: disk.mount() })
        await store.open({ owner: 'me' })
        await history.goOn(store)
        const call = 1 + ((seed * 7 + life * 13) % 50)
        disk.plan((seed + life) % 3 === 0 ? { call, cut: true } : { call, error: 'EIO' })
        await work(store, history, `${seed} ${life}`, { steps: 12 })
        if ((seed + life) % 2 === 0) disk.cutPower()
        else disk.killAll()
      }
    }
  },
)
