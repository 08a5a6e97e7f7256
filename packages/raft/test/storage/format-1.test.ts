import { readFileSync } from 'node:fs'
import { simDisk, type SimDisk } from '@mosaik/core/testing'
import { describe, expect, it } from 'vitest'
import { restoreFrom } from '../../src/driver/log/store.ts'
import { fileLog } from '../../src/storage/file-log.ts'
import type { LogStore } from '../../src/storage/types.ts'
import { makeEntry } from '../../src/testing/log-store/plain-log.ts'
import { show, type StoredStore } from './format-1/show.ts'

const stores = JSON.parse(readFileSync(`${import.meta.dirname}/format-1/stores.json`, 'utf8')) as Record<string, StoredStore>
const DIRECTORY = '/log'

function diskWith({ files }: StoredStore): SimDisk {
  const disk = simDisk({ seed: 1 })
  for (const [path, content] of Object.entries(files)) disk.put(path, Buffer.from(content, 'base64'))
  return disk
}

const storeOn = (disk: SimDisk): LogStore => fileLog(DIRECTORY, { disk: disk.mount(), segmentBytes: 4096 })

function stored(name: string): StoredStore {
  return stores[name] as StoredStore
}

describe('a store that the first release has written', () => {
  it.each(Object.entries(stores))('%s: everything is there, and writing goes on', async (_name, store) => {
    const disk = diskWith(store)
    const log = storeOn(disk)
    await log.open({ owner: store.owner })
    expect(await show(log)).toEqual(store.shown)
    await log.close()
    await log.open({ owner: store.owner, group: 'now bound' })
    expect(await show(log)).toEqual(store.shown)

    const { index } = log.last
    const more = Array.from({ length: 30 }, (_, i) => makeEntry(index + 1 + i, 99, 300))
    for (const entry of more) await log.write({ entries: [entry], hardState: new Uint8Array([entry.index]) })
    disk.cutPower()
    const again = storeOn(disk)
    await again.open({ owner: store.owner, group: 'now bound' })
    const { entries, first } = await show(again)
    expect(first).toBe(store.shown.first)
    expect(entries.slice(0, store.shown.entries.length)).toEqual(store.shown.entries)
    expect(entries.slice(store.shown.entries.length).map(([at, term]) => [at, term])).toEqual(more.map((entry) => [entry.index, 99]))
    await again.prune(index + 20)
    await again.close()
    expect(disk.paths().filter((path) => path.endsWith('.seg') && path in store.files)).toEqual([])
    await expect(again.open({ group: 'another' })).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  })

  it('is not changed by being opened and read', async () => {
    const store = stored('several segments')
    const disk = diskWith(store)
    const log = storeOn(disk)
    expect(await log.open({ owner: store.owner })).toEqual({ fresh: false, clean: true, cut: undefined })
    await log.close()
    for (const [path, content] of Object.entries(store.files)) expect(Buffer.from(disk.read(path)).toString('base64')).toBe(content)
  })

  it('of a member of a group restores the member', async () => {
    const store = stored('of a group')
    const log = storeOn(diskWith(store))
    await log.open({ owner: store.owner })
    const { restored } = (await restoreFrom(log)) ?? {}
    expect(restored?.hardState).toMatchObject({ lineage: { id: expect.any(String) as string }, vote: { peerId: store.owner } })
    expect(restored?.snapshot?.index).toBe(store.shown.snapshot?.at[0])
    expect(restored?.log?.lastIndex).toBe(store.shown.last[0])
    await log.close()
  })

  it('can be followed by another history', async () => {
    const store = stored('several segments')
    const disk = diskWith(store)
    const log = storeOn(disk)
    await log.open()
    await log.succeed?.({ at: { index: 7, term: 1 }, chunks: [] }, { hardState: new Uint8Array(1), name: 'old' })
    const [old] = (await log.ended?.()) ?? []
    expect((await old?.entries(1, 40))?.map(({ index, term, bytes }) => [index, term, Buffer.from(bytes).toString('hex')])).toEqual(
      store.shown.entries,
    )
    await log.close()
  })
})

it('one flipped bit in the last frame of a store of format 1 is refused, also among zeros', { tags: ['slow'] }, async () => {
  const { owner, files } = stored('killed')
  const path = `${DIRECTORY}/log-0000000001.seg`
  const bytes = Buffer.from(files[path] as string, 'base64')
  const end = bytes.findLastIndex((byte) => byte !== 0) + 1
  const begin = end - 900 - 9 - 16 - 20 - 1 // entry, heads of entry, record and frame, end byte
  expect(bytes.readUInt32BE(begin)).toBe(0xb74d534b)
  const heads = (20 + 9 + 16) * 8
  for (let bit = 0; bit < (end - begin) * 8; bit += bit < heads ? 1 : 7) {
    const damaged = Buffer.from(bytes)
    const at = begin + (bit >> 3)
    damaged[at] = (damaged[at] as number) ^ (1 << (bit & 7))
    const disk = simDisk({ seed: 1 })
    disk.put(path, damaged)
    await expect(storeOn(disk).open({ owner }), `bit ${bit}`).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  }
})
