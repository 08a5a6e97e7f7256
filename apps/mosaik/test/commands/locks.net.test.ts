import { once } from 'node:events'
import { createServer } from 'node:net'
import { createNetwork } from '@mosaik/node'
import { expect, it, onTestFinished, vi } from 'vitest'
import { locks as command } from '../../src/commands/locks.ts'
import { Locks } from './coordination.ts'
import { createScene } from './scene.ts'

/** A command that ignores SIGTERM and never ends. */
const STUBBORN = ['sh', '-c', 'trap "" TERM; exec sleep 1000']

async function start() {
  const nodes = new AsyncDisposableStack()
  const scene = createScene(async (name, discovery) =>
    nodes.use(await createNetwork(name, { listen: ['/ip4/127.0.0.1/tcp/0'], zeroConfig: 'off', logger: false, discovery })),
  )
  const ann = await scene.node('ann')
  const locks = ann.collections.writer(Locks)
  await locks.when.online()
  const exitCodeOf = (words: readonly string[], options?: Parameters<typeof scene.mosaik>[1]): Promise<unknown> =>
    scene.mosaik(['locks', 'doors', 'run', 'front', ...words], options).then(
      () => 0,
      (error: unknown) => command.exitCodeOf?.(error) ?? (error as { code: string }).code,
    )
  return { ann, locks, exitCodeOf, [Symbol.asyncDispose]: () => nodes.disposeAsync() }
}

it("exits with the command's code, or with one that says why the command did not run", async () => {
  await using scene = await start()
  const { locks, exitCodeOf } = scene
  expect(await exitCodeOf(['--', 'sh', '-c', 'exit 7'])).toBe(7)
  expect(await exitCodeOf(['--', 'no-such-program'])).toBe(127)
  await using _held = await locks.acquire('front', { mode: 'shared' })
  expect(await exitCodeOf(['--timeout', '0', '--', 'true'])).toBe(124)
  expect(await exitCodeOf(['--timeout', '50ms', '--', 'true'])).toBe(124)
  expect(await exitCodeOf(['--shared', '--timeout', '0', '--', 'true'])).toBe(0)
  expect(await exitCodeOf(['--', 'true'], { signal: AbortSignal.abort() })).toBe('ERR_INTERRUPTED')
})

it('ends the command before it frees the lock, when it is stopped', async () => {
  await using scene = await start()
  const stop = new AbortController()
  const onValue = (): void => queueMicrotask(() => stop.abort())
  expect([128 + 9, 128 + 15]).toContain(await scene.exitCodeOf(['--', ...STUBBORN], { signal: stop.signal, onValue }))
  expect(await scene.locks.tryAcquire('front')).toBeDefined()
})

it('kills the command when the lock is lost', async () => {
  await using scene = await start()
  const onValue = (): void => void scene.ann.close()
  expect(await scene.exitCodeOf(['--', ...STUBBORN], { onValue })).toBe(125)
})

/** Connects to a port, reports SIGTERM there, and otherwise ignores it. It ends with the connection. */
const WORKER = `
  process.on('SIGTERM', () => socket.write('SIGTERM'))
  const socket = require('node:net').connect(process.argv[1], '127.0.0.1').resume()`

it.each([
  ['ends at once', '', process.platform, ['SIGTERM']],
  ['waits for it, and so may still need it', 'trap true TERM;', process.platform, []],
  ['runs on a system without /proc', '', 'darwin', ['SIGTERM']],
])('also ends the work that a script has started, if the script %s', async (_, trap, platform, signals) => {
  await using scene = await start()
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const stop = new AbortController()
  const script = `${trap} ("$0" -e "$1" ${server.address().port}; true); true`
  const exitCode = scene.exitCodeOf(['--', 'sh', '-c', script, process.execPath, WORKER], { signal: stop.signal })
  const [worker] = await once(server, 'connection')
  onTestFinished(() => worker.destroy())
  const received = worker.setEncoding('utf8').toArray()
  using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform)
  const stoppedAt = performance.now()
  stop.abort()
  await exitCode
  expect(performance.now() - stoppedAt, 'the lock is held until SIGKILL').toBeGreaterThan(700)
  expect(await received).toEqual(signals)
})
