import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { systemDisk } from '@mosaik/core/system'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'

let top: string
let path: string
beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), 'mosaik-lock-'))
  mkdirSync(join(top, 'log'))
  path = join(top, 'log', 'lock')
})
afterEach(() => {
  vi.useRealTimers()
  rmSync(top, { recursive: true })
})

const DISK = JSON.stringify(new URL('../src/system/disk.ts', import.meta.url).href)
/** Expressions that take the lock and keep it, as this version does and as releases 0.1.0 and 0.2.0 do. */
const TAKE = {
  current: () => `import(${DISK}).then(({ systemDisk }) => systemDisk.lock(${JSON.stringify(path)}))`,
  released: () => `import('node:sqlite').then(({ DatabaseSync }) => {
    globalThis.kept = new DatabaseSync(${JSON.stringify(path)}, { timeout: 0 })
    kept.exec('PRAGMA journal_mode = OFF; PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE')
  })`,
}
type Version = keyof typeof TAKE

const outcomeOf = (version: Version): string =>
  `${TAKE[version]()}.then(() => 'taken', (error) => (/locked/.test(error.message) ? 'refused' : error.message))`
const inProcess = (version: Version): string =>
  spawnSync(process.execPath, ['--eval', `${outcomeOf(version)}.then(console.log)`], { encoding: 'utf8' }).stdout.trim()
const backUp = (): void => cpSync(join(top, 'log'), join(top, 'backup'), { recursive: true })

it('a lock excludes other processes and threads after its holder has copied the directory', async () => {
  const lock = await systemDisk.lock(path)
  backUp()
  expect(inProcess('current')).toBe('refused')
  const worker = new Worker(`${outcomeOf('current')}.then((outcome) => require('node:worker_threads').parentPort.postMessage(outcome))`, {
    eval: true,
  })
  expect(await once(worker, 'message')).toEqual(['refused'])
  await worker.terminate()
  await lock.unlock()
  expect(inProcess('current')).toBe('taken')
})

it('a lock excludes a released version, and does so again after a backup', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  const lock = await systemDisk.lock(path)
  await expect(systemDisk.lock(path)).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  expect(inProcess('released')).toBe('refused')
  backUp()
  vi.advanceTimersToNextTimer()
  expect(inProcess('released')).toBe('refused')
  await lock.unlock()
  expect(inProcess('released')).toBe('taken')
})

it.each(['current', 'released'] as const)('the lock of a %s version holds until its process is killed', async (version) => {
  const holder = spawn(process.execPath, ['--eval', `${outcomeOf(version)}.then(console.log); process.stdin.resume()`])
  try {
    expect(String(await once(holder.stdout, 'data')).trim()).toBe('taken')
    await expect(systemDisk.lock(path)).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  } finally {
    holder.kill('SIGKILL')
  }
  await once(holder, 'exit')
  await (await systemDisk.lock(path)).unlock()
})
