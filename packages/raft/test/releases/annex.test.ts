import { simDisk, type SimDisk } from '@mosaik/core/testing'
import { expect, it } from 'vitest'
import { fileLog } from '../../src/storage/file-log.ts'
import type { LogStore, NewSnapshot } from '../../src/storage/types.ts'
import { collect } from '../../src/testing/log-store/rig.ts'
import { release } from './released.ts'

const format2 = release('0.2.0').fileLog
const ANNEX = '/log/snapshot-0000000001.annex'

const snapshot = (annexChunks: number, ...texts: string[]): NewSnapshot => ({
  at: { index: 0, term: 0 },
  chunks: texts.map((text) => Buffer.from(text)),
  annexChunks,
})

/** Opens the store with one version, does `work`, and returns the chunks that this version then reads. */
async function visit(disk: SimDisk, version: typeof fileLog, work?: (store: LogStore) => unknown): Promise<string> {
  await using store = version('/log', { disk: disk.mount() })
  await store.open()
  await work?.(store)
  const chunks = (await collect(store.readSnapshot())).map((chunk) => Buffer.from(chunk).toString())
  expect([store.snapshot?.chunks ?? 0, store.snapshot?.bytes ?? 0]).toEqual([chunks.length, chunks.join('').length])
  return chunks.join(' ')
}

const annexes = (disk: SimDisk): string[] => disk.paths().filter((path) => path.includes('.annex'))

async function withAnnex(): Promise<SimDisk> {
  const disk = simDisk({ seed: 'annex' })
  await visit(disk, fileLog, (store) => store.saveSnapshot(snapshot(2, 'stamps', 'coverage', 'a', 'b')))
  return disk
}

it('0.2.0 reads the chunks after the annex, and the annex counts again after a second upgrade', async () => {
  const disk = await withAnnex()
  expect(await visit(disk, format2, (store) => store.append([{ index: 1, term: 1, bytes: new Uint8Array(1) }]))).toBe('a b')
  expect(await visit(disk, fileLog)).toBe('stamps coverage a b')
})

it.each<[string, typeof fileLog, (store: LogStore) => unknown]>([
  ['this version saves another snapshot', fileLog, (store) => store.saveSnapshot(snapshot(0, 'c'))],
  ['0.2.0 saves another snapshot', format2, (store) => store.saveSnapshot(snapshot(0, 'c'))],
  ['0.2.0 begins another lineage', format2, (store) => store.succeed?.(snapshot(0, 'c'), { name: 'b', hardState: new Uint8Array(1) })],
])('an annex is deleted after %s', async (_, version, work) => {
  const disk = await withAnnex()
  await visit(disk, version, work)
  if (version === fileLog) expect(annexes(disk)).toEqual([])
  expect(await visit(disk, fileLog)).toBe('c')
  expect(annexes(disk)).not.toContain(ANNEX)
})

it('the annex of an interrupted snapshot is never attached to the snapshot of 0.2.0 that gets its number', async () => {
  const template = await withAnnex()
  let collisions = 0
  for (let call = 1, isSaved = false; !isSaved; call++) {
    const disk = template.copy(call)
    const store = fileLog('/log', { disk: disk.mount() })
    await store.open()
    disk.plan({ call, cut: true })
    isSaved = await store.saveSnapshot(snapshot(1, 'stale', 'c')).then(Boolean, () => false)
    disk.plan(undefined)
    disk.cutPower()
    expect(await visit(disk.copy(), fileLog)).toMatch(isSaved ? /^stale c$/ : /^(stale c|stamps coverage a b)$/)

    // Position, number of chunks and size are those of the interrupted snapshot.
    await visit(disk, format2, (old) => old.saveSnapshot(snapshot(0, 'd')))
    if (annexes(disk).some((path) => disk.paths().includes(path.replace('.annex', '.snap')))) collisions += 1
    expect(await visit(disk, fileLog)).toBe('d')
    expect(annexes(disk)).toEqual([])
  }
  expect(collisions).toBeGreaterThan(0)
})

it('every damaged or missing byte of an annex is corruption, and the annex stays', async () => {
  const disk = await withAnnex()
  const bytes = disk.read(ANNEX)
  for (const [at, byte] of bytes.entries()) {
    for (const damaged of [bytes.with(at, byte ^ (1 << (at % 8))), bytes.subarray(0, at)]) {
      disk.put(ANNEX, damaged)
      await expect(visit(disk, fileLog)).rejects.toThrow(/snapshot-0000000001\.annex is corrupt at byte \d+: .*Check the disk/)
      expect(annexes(disk)).toEqual([ANNEX])
    }
  }
})
