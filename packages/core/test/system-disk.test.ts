import fs from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemDisk } from '@mosaik/core/system'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { FileGuard } from '../src/system/file-guard.ts'
import { inPool } from '../src/system/file-threads.ts'

let top: string
beforeEach(async () => {
  top = await mkdtemp(join(tmpdir(), 'mosaik-disk-'))
})
afterEach(() => rm(top, { recursive: true }))

it('makes, writes, reads, renames, lists and removes files', async () => {
  const directory = `${top}/a/b`
  await systemDisk.makeDirectory(directory)
  await systemDisk.makeDirectory(directory)
  const file = await systemDisk.open(`${directory}/x`, 'create')
  await file.write(3, new Uint8Array([1, 2, 3]))
  await file.datasync()
  expect(await file.size()).toBe(6)
  expect([...(await file.read(2, 100))]).toEqual([0, 1, 2, 3])
  await file.truncate(5)
  await file.close()
  await expect(systemDisk.open(`${directory}/x`, 'create')).rejects.toMatchObject({ code: 'EEXIST' })
  await expect(systemDisk.open(`${directory}/y`, 'write', { isUrgent: true })).rejects.toMatchObject({ code: 'ENOENT' })
  const same = await systemDisk.open(`${directory}/x`, 'write', { isUrgent: true })
  await same.writeDurably(4, new Uint8Array([7]))
  await same.writeDurably(5, new Uint8Array(100_000).fill(8))
  expect([...(await same.read(3, 3))]).toEqual([1, 7, 8])
  expect(await same.size()).toBe(100_005)
  await same.truncate(5)
  await same.close()
  await expect(same.write(0, new Uint8Array(1))).rejects.toMatchObject({ code: 'EBADF' })
  await systemDisk.rename(`${directory}/x`, `${directory}/y`)
  await systemDisk.syncDirectory(directory)
  expect(await systemDisk.list(directory)).toEqual(['y'])
  const again = await systemDisk.open(`${directory}/y`, 'read')
  expect([...(await again.read(0, 10))]).toEqual([0, 0, 0, 1, 7])
  await again.close()
  await systemDisk.remove(`${directory}/y`)
  expect(await systemDisk.list(directory)).toEqual([])
})

it('keeps the bytes of concurrent writes apart, whether or not they fit the memory that a thread shares', async () => {
  const file = await systemDisk.open(`${top}/x`, 'create', { isUrgent: true })
  const parts = [10, 700_000, 700_000, 5, 2_000_000, 300_000].map((length, i) => Buffer.alloc(length + 1, i + 1).subarray(1))
  let end = 0
  await Promise.all(parts.map((part) => file.write((end += part.length) - part.length, part)))
  expect(Buffer.concat(parts).equals(await file.read(0, end))).toBe(true)
  await file.close()
})

it('notices a deleted file also during a long run of checks, and then keeps failing', async () => {
  await writeFile(`${top}/x`, '')
  const guard = new FileGuard(top, async () => {})
  const check = () => guard.verifyPaced([`${top}/x`]).catch(({ message }) => message)
  for (let i = 0; i < 1_000; i++) expect(await check()).toBeUndefined()
  await rm(`${top}/x`)
  await expect.poll(check, { interval: 1 }).toContain('deleted or moved')
  expect(await check()).toContain('deleted or moved')
})

it('locks once, names the holder, and locks again when unlocked', async () => {
  const path = `${top}/lock`
  const lock = await systemDisk.lock(path)
  const message = new RegExp(`locked by process ${process.pid} on`)
  await expect(systemDisk.lock(path)).rejects.toMatchObject({ code: 'ERR_STORAGE', message: expect.stringMatching(message) as string })
  await lock.unlock()
  const again = await systemDisk.lock(path)
  await again.unlock()
})

it('a directory that cannot be made says why', async () => {
  await writeFile(`${top}/file`, '')
  await expect(systemDisk.makeDirectory(`${top}/file`)).rejects.toMatchObject({ code: 'EEXIST' })
  await expect(systemDisk.makeDirectory(`${top}/file/a/b`)).rejects.toMatchObject({ code: 'ENOTDIR' })
})

it('a lock ends also when the name of its holder cannot be removed', async () => {
  const path = `${top}/lock`
  const lock = await systemDisk.lock(path)
  await rm(`${path}.holder`)
  await mkdir(`${path}.holder`)
  await lock.unlock()
  const again = await systemDisk.lock(path)
  await again.unlock()
})

it('a callback without arguments means success, as on Deno', async () => {
  using _ = vi.spyOn(fs, 'unlink').mockImplementation((_path, done) => done())
  await expect(inPool('unlink', 'segment')).resolves.toBeUndefined()
})
