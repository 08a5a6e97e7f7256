import { readFileSync } from 'node:fs'
import { simDisk, type SimDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'
import type { LogStore, NewSnapshot } from '../../src/storage/types.ts'
import { collect } from '../../src/testing/log-store/rig.ts'
import { earlyFile } from './early/stores.ts'
import { putFiles } from './format-2/stores.ts'

const rolledBack = JSON.parse(readFileSync(earlyFile('annexes'), 'utf8'))
const ANNEX = '/log/snapshot-0000000001.annex'

const snapshot = (annexChunks: number, ...texts: string[]): NewSnapshot => ({
  at: { index: 0, term: 0 },
  chunks: texts.map((text) => Buffer.from(text)),
  annexChunks,
})

/** Opens the store, does `work`, and returns the snapshot's chunks. */
async function visit(disk: SimDisk, work?: (store: LogStore) => unknown): Promise<string> {
  await using store = fileLog('/log', { disk: disk.mount() })
  await store.open()
  await work?.(store)
  const chunks = (await collect(store.readSnapshot())).map((chunk) => Buffer.from(chunk).toString())
  expect([store.snapshot?.chunks ?? 0, store.snapshot?.bytes ?? 0]).toEqual([chunks.length, chunks.join('').length])
  return chunks.join(' ')
}

const annexes = (disk: SimDisk): string[] => disk.paths().filter((path) => path.includes('.annex'))

async function withAnnex(): Promise<SimDisk> {
  const disk = simDisk({ seed: 'annex' })
  await visit(disk, (store) => store.saveSnapshot(snapshot(2, 'stamps', 'coverage', 'a', 'b')))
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
  await visit(disk, (store) => store.saveSnapshot(snapshot(0, 'c')))
  expect([annexes(disk), await visit(disk)]).toEqual([[], 'c'])
})

it('an interrupted snapshot with an annex is whole or absent', async () => {
  const template = await withAnnex()
  for (let call = 1, isSaved = false; !isSaved; call++) {
    const disk = template.copy(call)
    const store = fileLog('/log', { disk: disk.mount() })
    await store.open()
    disk.plan({ call, cut: true })
    isSaved = await store.saveSnapshot(snapshot(1, 'stale', 'c')).then(Boolean, () => false)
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
