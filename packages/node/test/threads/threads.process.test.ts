import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { format, promisify } from 'node:util'
import { silentLogger } from '@mosaik/core'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { createNetwork, defineWorkQueue, inThreads } from '../../src/index.ts'
import type { Order } from './handler.ts'

// The children test how threads load their modules, so no hook may take part.
process.env.NODE_OPTIONS = '--conditions=@mosaik/bundled'

const HANDLER = new URL('handler.ts', import.meta.url)
const directory = mkdtempSync(join(tmpdir(), 'mosaik-threads-'))
const logged: string[] = []
const { debug, info, warn } = silentLogger
const network = await createNetwork('threads', {
  listen: [],
  logger: { debug, info, warn, error: (...args) => logged.push(format(...args)) },
})
afterAll(async () => {
  await network.close()
  rmSync(directory, { recursive: true })
})

function working({
  url = HANDLER,
  threads = 1,
  ...options
}: { url?: URL | string; threads?: number; concurrency?: number; timeout?: number } = {}) {
  const jobs = network.collections.writer(defineWorkQueue<Order, unknown>(crypto.randomUUID(), {}, { consensus: 'fast', attempts: 1 }))
  const failures: unknown[] = []
  const worker = jobs.work(inThreads(url, { threads }), { ...options, onFailure: (_, error) => failures.push(error) })
  onTestFinished(() => worker.close({ timeout: 0 }))
  const add = async (...order: Order): Promise<string> => (await jobs.add(order)).id
  return { jobs, failures, add, run: async (...order: Order) => jobs.result(await add(...order)) }
}

function fileWith(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

it('passes the job and its result, and reuses the thread', async () => {
  const { jobs, add, run } = working()
  const argument = { bytes: Uint8Array.of(1, 2), big: 2n ** 60n }
  const id = await add('echo', argument)
  const { threadId } = (await run('echo')) as { threadId: number }
  expect(await jobs.result(id)).toEqual({ id, attempt: 1, argument, threadId })
  expect(threadId).not.toBe(0)
})

it('runs as many jobs as it has threads, shows their progress, and ends the thread of a removed job', async () => {
  const { jobs, add } = working({ threads: 2 })
  const file = join(directory, 'reason')
  const ids = [await add('spin'), await add('listen', file)]
  const third = await add('echo')
  await expect.poll(() => ids.map((id) => jobs.get(id)?.progress)).toEqual([0.5, 1])
  expect(jobs.get(third)?.state).toBe('waiting')
  await jobs.remove(ids[0]!)
  await jobs.result(third)
  await jobs.remove(ids[1]!)
  await expect.poll(() => existsSync(file) && readFileSync(file, 'utf8')).toBe('ERR_NOT_FOUND')
})

it('a timeout fails an endless loop', async () => {
  await expect(working({ timeout: 500 }).run('spin')).rejects.toThrow('timeout of 500 ms')
})

it('an error keeps its class, code, fields, causes and stack', async () => {
  const { run, failures } = working()
  await expect(run('chargeCard')).rejects.toThrow('ECONNREFUSED')
  await expect.poll(() => failures[0]).toBeInstanceOf(TypeError)
  expect(failures[0]).toMatchObject({
    message: 'declined',
    code: 'E_CARD',
    response: { status: 402 },
    cause: { errors: [{ code: 'ECONNREFUSED' }] },
    stack: expect.stringContaining('chargeCard'),
  })
})

it('fatal, postpone and a result that cannot be stored work as without threads', async () => {
  const { jobs } = working()
  const added = await Promise.all(['giveUp', 'unstorable', 'postpone'].map((action) => jobs.add([action], { attempts: 5 })))
  await expect
    .poll(() => added.map(({ id }) => jobs.get(id)))
    .toMatchObject([
      { state: 'failed', attempt: 1, error: 'no such user', stack: expect.stringContaining('giveUp') },
      { state: 'failed', attempt: 1, error: expect.stringContaining('cannot be stored') },
      { state: 'delayed', attempt: 0 },
    ])
})

it('a thread that exits or crashes fails only its own attempt, even with jobs waiting for it', async () => {
  const { run } = working({ concurrency: 4 })
  await Promise.all([
    expect(run('exit')).rejects.toThrow('exited with code: 3'),
    expect(run('crash')).rejects.toThrow('"stray" is not valid JSON'),
    run('echo'),
    run('crashWhenIdle'),
  ])
  await expect.poll(() => logged.join()).toContain('a thread without a job threw')
  await run('echo')
})

it('says what is wrong with a module', async () => {
  expect(() => inThreads('./handler.ts')).toThrow('neither a file: URL nor an absolute path')
  expect(() => inThreads(new URL('missing.ts', HANDLER))).toThrow('no such file')
  expect(() => inThreads(HANDLER, { threads: 0 })).toThrow('threads is 0')
  const run = (name: string, text: string): Promise<unknown> => working({ url: fileWith(name, text) }).run('echo')
  await expect(run('named.mjs', 'export const handle = () => 1')).rejects.toThrow(/default export of .*named.mjs is not a function/)
  await expect(run('broken.mjs', 'import "absent"')).rejects.toThrow(/broken.mjs of inThreads cannot be loaded.*absent/)
  expect(await run('compiled.cjs', 'exports.default = () => 1')).toBe(1)
})

it.each([
  ['an idle thread lets the process exit', '', /^done\n$/],
  ['threads that cannot start fail the attempt', 'if (!require("worker_threads").isMainThread) throw new Error("no")', /could not start/],
])('%s', async (_, preload, printed) => {
  const program = `
    import { inThreads } from '@mosaik/node'
    const handler = inThreads(${JSON.stringify(fileWith('timer.mjs', 'setInterval(() => {}, 1000); export default () => "done"'))})
    console.log(await handler({ signal: new AbortController().signal }).catch(({ message }) => message))`
  const args = ['--conditions=@mosaik/source', '--require', fileWith('preload.cjs', preload), '--input-type=module', '--eval', program]
  // The timeout is below the time after which an idle thread ends.
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname, timeout: 25_000 })
  expect(stdout).toMatch(printed)
})
