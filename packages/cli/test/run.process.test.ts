import { spawn, spawnSync } from 'node:child_process'
import type { ChildProcessByStdio } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { canRun } from '../../../tools/test/prerequisite.ts'
import { latencyBound, TIME_FACTOR } from '../../../tools/test/time.ts'

vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR })
const PROGRAM = fileURLToPath(new URL('program.ts', import.meta.url))
const { version: VERSION } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string }
const running: ChildProcessByStdio<null, Readable, Readable>[] = []

afterEach(() => {
  for (const child of running.splice(0)) child.kill('SIGKILL')
})

type Event = Readonly<Record<string, unknown>>

function start(flags: readonly string[]): ChildProcessByStdio<null, Readable, Readable> {
  const child = spawn(process.execPath, ['--conditions=@mosaik/source', PROGRAM, ...flags], { stdio: ['ignore', 'pipe', 'pipe'] })
  running.push(child)
  return child
}

/** Runs the program, and sends it these signals once it is ready. */
async function run(flags: readonly string[], ...signals: readonly NodeJS.Signals[]) {
  const child = start(flags)
  const [exit, stderr] = [once(child, 'exit'), text(child.stderr)]
  const events: Event[] = []
  let asked = 0
  for await (const line of createInterface({ input: child.stdout })) {
    const event = JSON.parse(line) as Event
    events.push(event)
    if (event['event'] !== 'ready' && event['event'] !== 'leaving') continue
    asked ||= performance.now()
    const signal = signals[events.filter(({ event: name }) => name !== 'started').length - 1]
    if (signal !== undefined) child.kill(signal)
  }
  const [code] = (await exit) as [number | null]
  return { code, events, stderr: await stderr, took: performance.now() - asked }
}

const names = (events: readonly Event[]): unknown[] => events.map(({ event }) => event)

it('exits 0 when its work is done, with its network closed', async () => {
  const { code, events, stderr } = await run(['--way', 'done', '--json'])
  expect([code, names(events), stderr]).toEqual([0, ['started', 'ready'], ''])
  expect(events[0]).toMatchObject({ program: 'mosaik-test', addresses: [], time: expect.stringMatching(/^\d{4}-.*Z$/) })
})

it.each(['SIGHUP', 'SIGINT', 'SIGTERM'] as const)('exits 0 when %s asks it to end', async (signal) => {
  const { code, events, stderr, took } = await run(['--way', 'waits', '--json'], signal)
  expect([code, events.at(-1), stderr]).toMatchObject([0, { event: 'leaving', reason: signal }, ''])
  latencyBound(took, 5_000)
})

it('continues and exits cleanly when stderr is closed', async () => {
  const child = start(['--way', 'waits', '--json', '-vv'])
  const exit = once(child, 'exit')
  child.stderr.destroy()
  const events: unknown[] = []
  for await (const line of createInterface({ input: child.stdout })) {
    const { event } = JSON.parse(line) as Event
    events.push(event)
    if (event === 'ready') child.kill('SIGTERM')
  }
  expect([await exit, events]).toEqual([
    [0, null],
    ['started', 'ready', 'leaving'],
  ])
})

it('stops with 1 when its output is not read, before memory runs out', async () => {
  const child = start(['--way', 'floods', '--json'])
  const exit = once(child, 'exit')
  expect(await text(child.stderr)).toMatch(
    /^.* stopping: over 16 MiB of stdout is waiting, because the program that reads it is too slow\n$/,
  )
  expect(await exit).toEqual([1, null])
})

it.each([
  [['--way', 'result', '--json'], 1, 'mosaik-test: stopped by SIGTERM before the result was written\n'],
  [['--way', 'waits', '--json'], 0, ''],
])('with %j, exits with %d on a signal', async (flags, code, stderr) => {
  expect(await run(flags, 'SIGTERM')).toMatchObject({ code, stderr })
})

it('exits 0 when the reader of its result leaves', async () => {
  const child = start(['--way', 'result', '--json'])
  const [exit, stderr] = [once(child, 'exit'), text(child.stderr)]
  await once(child.stdout, 'data')
  child.stdout.destroy()
  expect([await exit, await stderr]).toEqual([[0, null], ''])
})

it
  .runIf(canRun('a full disk', existsSync('/dev/full') ? undefined : 'there is no /dev/full'))
  .each([[['--way', 'waits', '--json']], [['--help']]])('with %j, exits 1 on a full disk', (flags) => {
  const full = openSync('/dev/full', 'w')
  onTestFinished(() => closeSync(full))
  const words = ['--conditions=@mosaik/source', PROGRAM, ...flags]
  expect(spawnSync(process.execPath, words, { stdio: ['ignore', full, 'pipe'], encoding: 'utf8' })).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/^mosaik-test: the standard output cannot be written, and is incomplete: ENOSPC.*\n$/),
  })
})

it('closes the network if main does not return', async () => {
  const { code, stderr, took } = await run(['--way', 'ignores', '--json'], 'SIGTERM')
  // Closing the network ends the program's `for await`; the error that it throws afterwards counts as a real failure.
  expect([code, stderr]).toEqual([1, 'mosaik-test: as it was told\n'])
  latencyBound(took, 5_000)
})

it('exits even if main hangs', async () => {
  const { code, stderr, took } = await run(['--way', 'hangs', '--json'], 'SIGTERM')
  expect([code, stderr]).toEqual([1, 'mosaik-test: did not stop in time after the request to stop; forcing an exit\n'])
  latencyBound(took, 5_000)
})

it('exits immediately with 1 on a second signal', async () => {
  const { code, stderr, took } = await run(['--way', 'hangs-asked-twice', '--json'], 'SIGINT')
  expect([code, stderr]).toEqual([1, ''])
  latencyBound(took, 1_000)
})

it('treats an immediately repeated signal as one', async () => {
  expect(await run(['--way', 'is-told-again', '--json'], 'SIGINT')).toMatchObject({ code: 0, stderr: '' })
})

it.each(['SIGHUP', 'SIGTERM'] as const)('does not count SIGHUP and %s as two signals', async (signal) => {
  expect(await run(['--way', 'hangs', '--json'], 'SIGHUP', signal)).toMatchObject({
    stderr: 'mosaik-test: did not stop in time after the request to stop; forcing an exit\n',
  })
})

it('does not count a signal after a closed stdout as a second one', async () => {
  const child = start(['--way', 'hangs-telling', '--json'])
  const errors: string[] = []
  await once(createInterface({ input: child.stdout }), 'line')
  child.stdout.destroy()
  for await (const line of createInterface({ input: child.stderr })) {
    errors.push(line)
    if (line.endsWith('it is asked to end')) child.kill('SIGINT')
  }
  expect(errors.at(-1)).toBe('mosaik-test: did not stop in time after the request to stop; forcing an exit')
})

it('keeps its exit code when a signal comes after its end', async () => {
  expect(await run(['--way', 'lingers', '--json'], 'SIGTERM')).toMatchObject({ code: 0, stderr: '' })
})

it('keeps its exit code when signals arrive while Node is exiting', async () => {
  const child = start(['--way', 'exits', '--json'])
  const exit = once(child, 'exit')
  let signals: NodeJS.Timeout | undefined
  for await (const line of createInterface({ input: child.stdout })) {
    if (line.includes('ready')) signals = setInterval(() => child.kill('SIGTERM'), 1)
  }
  const ended = await exit
  clearInterval(signals)
  expect(ended).toEqual([0, null])
})

it.each(['fails', 'fails-late'])('exits 1 when it %s, and says why', async (way) => {
  const { code, events, stderr } = await run(['--way', way, '--json'], 'SIGTERM')
  expect([code, stderr, events.at(-1)]).toMatchObject([1, 'mosaik-test: as it was told\n', { event: 'failed', message: 'as it was told' }])
})

it('prints its error without terminal control characters', async () => {
  expect(await run(['--way', 'fails-oddly', '--json'])).toMatchObject({ code: 1, stderr: 'mosaik-test: �[2Jas it was told\n' })
})

it('exits 2 for invalid arguments, and 0 for help', async () => {
  expect(await run(['--way', 'nowhere', '--json'])).toMatchObject({ code: 2, events: [], stderr: expect.stringContaining("'nowhere'") })
  expect((await run([])).code).toBe(2)
  expect(await once(start(['--help']), 'exit')).toEqual([0, null])
  const child = start(['--version'])
  const exit = once(child, 'exit')
  expect([await text(child.stdout), await exit]).toEqual([`${VERSION}\n`, [0, null]])
})
