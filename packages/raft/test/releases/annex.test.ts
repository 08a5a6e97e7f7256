import { readFileSync } from 'node:fs'
import { simDisk, type SimDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'
import type { LogStore, NewSnapshot } from '../../src/storage/types.ts'
import { collect } from '../../src/testing/log-store/rig.ts'
import { earlyFile } from './early/stores.ts'
import { putFiles } from './format-2/stores.ts'
import { loadPrevious } from './released.ts'

const rolledBack = JSON.parse(readFileSync(earlyFile('annexes'), 'utf8'))
const ANNEX = '/log/snapshot-0000000001.annex'
const MAIN = '/log/snapshot-0000000001.snap'

const snapshot = (...texts: string[]): NewSnapshot => ({
  at: { index: 0, term: 0 },
  chunks: texts.map((text) => Buffer.from(text)),
})

/** Opens the store, does `work`, and returns the snapshot's chunks. */
async function visit(disk: SimDisk, work?: (store: LogStore) => unknown, open = fileLog): Promise<string> {
  await using store = open('/log', { disk: disk.mount() })
  await store.open()
  await work?.(store)
  const chunks = (await collect(store.readSnapshot())).map((chunk) => Buffer.from(chunk).toString())
  expect([store.snapshot?.chunks ?? 0, store.snapshot?.bytes ?? 0]).toEqual([chunks.length, chunks.join('').length])
  return chunks.join(' ')
}

const annexes = (disk: SimDisk): string[] => disk.paths().filter((path) => path.includes('.annex'))

async function withAnnex(): Promise<SimDisk> {
  const disk = simDisk({ seed: 'annex' })
  await visit(disk, (store) => store.saveSnapshot(snapshot('stamps', 'coverage', 'a', 'b')))
  return disk
}

it.each([
  ['appended an entry', 'stamps coverage a b', [ANNEX]],
  ['saved another snapshot', 'c', []],
  ['begun another lineage', 'c', []],
  ['given its snapshot the number of an interrupted one', 'd', []],
])('after release 0.2.0 has %s, the snapshot is "%s"', async (name, chunks, kept) => {
  const disk = simDisk({ seed: name })
  putFiles(disk, rolledBack[name])
  expect(await visit(disk)).toBe(chunks)
  expect(annexes(disk).filter((path) => !path.includes('/ended/'))).toEqual(kept)
})

it('an annex is deleted with its snapshot', async () => {
  const disk = await withAnnex()
  await visit(disk, (store) => store.saveSnapshot(snapshot('c')))
  expect([annexes(disk), await visit(disk)]).toEqual([['/log/snapshot-0000000002.annex'], 'c'])
})

it('an interrupted snapshot with an annex is whole or absent', async () => {
  const template = await withAnnex()
  for (let call = 1, isSaved = false; !isSaved; call++) {
    const disk = template.copy(call)
    const store = fileLog('/log', { disk: disk.mount() })
    await store.open()
    disk.plan({ call, cut: true })
    isSaved = await store.saveSnapshot(snapshot('stale', 'c')).then(Boolean, () => false)
    disk.plan(undefined)
    disk.cutPower()
    expect(await visit(disk)).toMatch(isSaved ? /^stale c$/ : /^(stale c|stamps coverage a b)$/)
  }
})

it('every damaged or missing byte of an annex is corruption, and the annex stays', async () => {
  const disk = await withAnnex()
  const bytes = disk.read(ANNEX)
  for (const [at, byte] of bytes.entries()) {
    for (const damaged of [bytes.with(at, byte ^ (1 << (at % 8))), bytes.subarray(0, at)]) {
      disk.put(ANNEX, damaged)
      await expect(visit(disk)).rejects.toThrow(/snapshot-0000000001\.annex is corrupt at byte \d+: .*Check the disk/)
      expect(annexes(disk)).toEqual([ANNEX])
    }
  }
})

/** Deletes what `jest -u` takes for obsolete test snapshots. */
async function updateJestSnapshots(disk: SimDisk): Promise<void> {
  const mounted = disk.mount()
  for (const path of disk.paths()) if (path.endsWith('.snap')) await mounted.remove(path)
  await mounted.syncDirectory('/log')
}

it('a deleted .snap file is restored, also if that is interrupted', async () => {
  const template = await withAnnex()
  const main = template.read(MAIN)
  await updateJestSnapshots(template)
  for (let call = 1, isOpened = false; !isOpened; call++) {
    for (const fault of [{ cut: true }, { error: 'EIO' }] as const) {
      const disk = template.copy(call)
      disk.plan({ call, ...fault })
      isOpened = await fileLog('/log', { disk: disk.mount() })
        .open()
        .then(Boolean, () => false)
      disk.plan(undefined)
      disk.cutPower()
      expect(await visit(disk)).toBe('stamps coverage a b')
      expect(disk.read(MAIN)).toEqual(main)
    }
  }
})

it('the previous release reads a snapshot whose chunks are all in the annex', { tags: ['slow'] }, async () => {
  const previous = loadPrevious().fileLog
  const disk = await withAnnex()
  expect(await visit(disk, undefined, previous)).toBe('stamps coverage a b')
  await visit(disk, (store) => store.saveSnapshot(snapshot()))
  expect(await visit(disk, (store) => store.saveSnapshot(snapshot('c')), previous)).toBe('c')
  expect([annexes(disk), await visit(disk)]).toEqual([[], 'c'])
})

it('a deleted .snap file that had chunks is not replaced by an empty one', async () => {
  const disk = simDisk({ seed: 'earlier' })
  putFiles(disk, rolledBack['appended an entry'])
  await updateJestSnapshots(disk)
  const paths = disk.paths()
  await expect(visit(disk)).rejects.toThrow(`snapshot file ${MAIN} cannot be opened`)
  expect(disk.paths()).toEqual(expect.arrayContaining([...paths]))
  expect(disk.paths().join()).not.toContain('.snap')
})
