import { simDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'

const entry = (index: number, bytes = 1_000) => ({ index, term: 1, bytes: new Uint8Array(bytes).fill(index) })

/** Returns a store with the entries 9 and 10, in segments that also hold pruned ones. */
async function pruned(seed: string) {
  const disk = simDisk({ seed })
  const store = fileLog('/log', { disk: disk.mount(), segmentBytes: 8_192, cacheBytes: 0 })
  await store.open()
  for (let index = 1; index <= 10; index++) await store.write({ entries: [entry(index)], hardState: Uint8Array.of(index) })
  await store.prune(8)
  return { disk, store }
}

it('a compaction deletes pruned entries, and a power cut at any of its calls loses nothing', async () => {
  for (let call = 1, isDone = false; !isDone; call++) {
    const { disk, store } = await pruned(`cut ${call}`)
    await store.prune(9)
    disk.plan({ call, cut: true })
    isDone = await store.compact().then(
      () => true,
      () => false,
    )
    disk.plan(undefined)
    const holds = (index: number) => disk.paths().some((path) => Buffer.from(disk.read(path)).includes(entry(index, 100).bytes))
    if (isDone) expect([holds(9), holds(10)]).toEqual([false, true])
    disk.cutPower()
    await using again = fileLog('/log', { disk: disk.mount() })
    await again.open()
    expect([again.first, again.last.index, ...again.hardState]).toEqual([10, 10, 10])
    expect([...(await again.entries(10, 10))[0].bytes]).toEqual([...entry(10).bytes])
  }
})

it('writes and reads around a compaction keep their order', async () => {
  const { store } = await pruned('order')
  const [, , , read] = await Promise.all([store.append([entry(11)]), store.compact(), store.append([entry(12)]), store.entries(9, 10)])
  await store.close()
  await store.open()
  expect([...read, ...(await store.entries(9, 12))].map(({ bytes }) => bytes[0])).toEqual([9, 10, 9, 10, 11, 12])
  await store.close()
})

it.each(['its own', 'another'])('a log that finds the disk full takes the room of a snapshot of %s store', async (whose) => {
  const disk = simDisk({ seed: whose })
  disk.shape({ size: 300_000 })
  const mounted = disk.mount()
  await using store = fileLog('/a', { disk: mounted })
  await using other = fileLog('/b', { disk: mounted })
  await Promise.all([store.open(), other.open()])
  const written = Promise.withResolvers<void>()
  async function* chunks() {
    yield new Uint8Array(250_000)
    await new Promise(() => written.resolve())
  }
  const saved = (whose === 'another' ? other : store).saveSnapshot({ at: { term: 0, index: 0 }, chunks: chunks() }).catch((error) => error)
  await written.promise
  await store.append([entry(1, 100_000)])
  expect(await saved).toMatchObject({ code: 'ERR_STORAGE', cause: { code: 'ENOSPC' } })
  expect(disk.paths()).toEqual(['/a/log-0000000001.seg'])
})
