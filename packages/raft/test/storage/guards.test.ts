import { cpSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { format } from 'node:util'
import { silentLogger } from '@mosaik/core'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { fileLog, memoryLog } from '../../src/index.ts'
import type { LogStore } from '../../src/index.ts'

let top: string
let directory: string
beforeEach(() => {
  top = realpathSync(mkdtempSync(join(tmpdir(), 'mosaik-guards-')))
  directory = join(top, 'log')
})
afterEach(() => {
  vi.restoreAllMocks()
  rmSync(top, { recursive: true })
})

const append = (store: LogStore, bytes = 3_000): Promise<void> =>
  store.append([{ index: store.last.index + 1, term: 1, bytes: new Uint8Array(bytes) }])

/** A store with several segments and a snapshot. */
async function filled(): Promise<LogStore> {
  const store = fileLog(directory, { segmentBytes: 4096 })
  await store.open()
  for (let i = 0; i < 3; i++) await append(store)
  await store.saveSnapshot({ at: { term: 1, index: 1 }, chunks: [new Uint8Array(1)] })
  await append(store, 1)
  return store
}

const file = (ending: string, at: number): string =>
  join(directory, readdirSync(directory).filter((name) => name.endsWith(ending)).toSorted().at(at) as string) // prettier-ignore

function replace(path: string): void {
  renameSync(path, join(top, 'former'))
  cpSync(join(top, 'former'), path, { recursive: true })
}

describe('a running file log', () => {
  it.each<[string, () => void, string]>([
    ['its directory is deleted', () => rmSync(directory, { recursive: true }), 'deleted or moved'],
    ['its directory is moved', () => renameSync(directory, join(top, 'moved')), 'deleted or moved'],
    ['its directory is replaced by a copy', () => replace(directory), 'replaced'],
    ['its newest segment is deleted', () => rmSync(file('.seg', -1)), 'deleted or moved'],
    ['its oldest segment is deleted', () => rmSync(file('.seg', 0)), 'deleted or moved'],
    ['its newest segment is replaced by a copy', () => replace(file('.seg', -1)), 'replaced'],
    ['the annex of its snapshot is deleted', () => rmSync(file('.annex', 0)), 'deleted or moved'],
    ['its lock is deleted', () => rmSync(join(directory, 'lock')), 'deleted or moved'],
  ])('refuses the next write after %s', async (_, harm, cause) => {
    await using store = await filled()
    harm()
    await expect(append(store, 1)).rejects.toMatchObject({ code: 'ERR_STORAGE', message: expect.stringContaining(`was ${cause}`) })
  })

  it('keeps working after `jest -u` has deleted its .snap file', async () => {
    await using store = await filled()
    rmSync(file('.snap', 0))
    await append(store, 1)
    await store.close()
    await store.open()
    expect(store.snapshot).toMatchObject({ at: { term: 1, index: 1 }, chunks: 1 })
  })

  it('refuses writes after another process has taken its lock', async () => {
    await using store = await filled()
    rmSync(join(directory, 'lock.holder'))
    writeFileSync(join(directory, 'lock.holder'), 'process 1 on another host')
    await expect(append(store, 1)).rejects.toThrow('taken over by process 1 on another host')
  })

  it('changes nothing in a directory that has replaced its own', async () => {
    const store = await filled()
    await append(store, 5_000) // The next write starts a new segment.
    replace(directory)
    const before = readdirSync(directory)
    await expect(store.saveSnapshot({ at: { term: 1, index: 2 }, chunks: [] })).rejects.toMatchObject({ code: 'ERR_STORAGE' })
    await expect(append(store)).rejects.toMatchObject({ code: 'ERR_STORAGE' })
    await store.close()
    expect(readdirSync(directory)).toEqual(before)
  })

  it('continues after a backup and beside files of others, and refuses a second store by any path', async () => {
    await using store = await filled()
    cpSync(directory, join(top, 'backup'), { recursive: true })
    writeFileSync(join(directory, 'notes.txt'), '')
    symlinkSync(directory, join(top, 'link'))
    for (const name of ['log', 'link']) await expect(fileLog(join(top, name)).open()).rejects.toThrow(`locked by process ${process.pid}`)
    await append(store)
    await using backup = fileLog(join(top, 'backup'))
    await backup.open()
    expect(backup.last.index).toBe(4)
  })
})

it('a relative path is resolved when the file log is made', async () => {
  mkdirSync(join(top, 'elsewhere'))
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(top)
  await using store = fileLog('./log')
  cwd.mockReturnValue(join(top, 'elsewhere'))
  await store.open()
  await append(store)
  expect(readdirSync(directory)).toContain('log-0000000001.seg')
})

it.each([
  [
    () => fileLog(directory, { segmentByte: 1 } as never),
    'fileLog has no option "segmentByte", which is ignored; did you mean segmentBytes?',
  ],
  [
    () => (memoryLog as (options: object) => LogStore)({ cacheBytes: 1 }),
    'memoryLog has no option "cacheBytes", which is ignored; cacheBytes is an option of fileLog',
  ],
])('an unknown option of a store is warned of: %#', async (make, warning) => {
  const warnings: string[] = []
  await using store = make()
  await store.open({ logger: { ...silentLogger, warn: (...args) => void warnings.push(format(...args)) } })
  expect(warnings).toEqual([warning])
})

it.each([
  ['memoryLog', () => memoryLog()],
  ['fileLog', () => fileLog(directory)],
])('%s keeps none of the buffers that it is given', async (_, make) => {
  await using store = make()
  await store.open()
  const pool = Buffer.alloc(100_000, 1)
  const [small, large] = [pool.subarray(0, 10), pool.subarray(10, 5_010)]
  const entries = [small, large].map((bytes, i) => ({ index: i + 1, term: 1, bytes }))
  const written = store.write({ entries, hardState: small })
  const saved = store.saveSnapshot({ at: { term: 1, index: 1 }, meta: small, chunks: [] }, { hardState: small })
  pool.fill(2)
  await Promise.all([written, saved])
  const kept = [...(await store.entries(1, 2)).map(({ bytes }) => bytes), store.hardState, store.snapshot?.meta] as Uint8Array[]
  expect(kept.map((bytes) => [bytes.length, bytes.every((byte) => byte === 1)])).toEqual([10, 5_000, 10, 10].map((n) => [n, true]))
  for (const { buffer } of kept) expect(buffer.byteLength).toBeLessThanOrEqual(5_000)
})
