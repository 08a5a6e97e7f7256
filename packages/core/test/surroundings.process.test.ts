import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { systemDisk } from '../src/system/index.ts'

const url = (file) => JSON.stringify(new URL(`../src/system/${file}`, import.meta.url).href)
const run = async (program, ...flags) =>
  (await promisify(execFile)(process.execPath, [...flags, '--input-type=module', '--eval', program])).stdout.trim()

test('two copies of the package exit once, after the tasks of both', async () => {
  const output = await run(`
    for (const copy of [1, 2]) {
      const { onStopSignal } = await import(${url('signals.ts')} + '?' + copy)
      onStopSignal(async (willExit) => {
        await new Promise((resolve) => setTimeout(resolve, 50 * copy))
        console.log(copy, willExit)
        if (!willExit) process.exit()
      })
    }
    setInterval(() => {}, 1000)
    process.kill(process.pid, 'SIGINT')`)
  expect(output).toBe('1 true\n2 true')
})

test("a test's fake timers do not take the timers of the system's clock", async () => {
  const output = await run(`
    import { mock } from 'node:test'
    import { systemClock } from ${url('clock.ts')}
    mock.timers.enable()
    systemClock.turn(() => console.log('turn'))
    systemClock.after(0, () => console.log('now'))
    systemClock.after(50, () => console.log('later'))
    systemClock.after(1, () => console.log('cancelled'))()
    mock.timers.reset()`)
  expect(output).toBe('turn\nnow\nlater')
})

test('the heap of a process is its old space', async () => {
  const program = `console.log((await import(${url('memory.ts')})).systemMemory().heap / 2 ** 20)`
  expect(await run(program, '--max-old-space-size=48', '--max-semi-space-size=32')).toBe('48')
})

test('a file system that cannot sync a directory is named as the cause', async () => {
  await expect(systemDisk.syncDirectory('/proc')).rejects.toThrow(/cannot sync a directory \(EINVAL\).*use a local disk/)
})
