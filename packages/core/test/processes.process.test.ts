import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, test } from 'vitest'
import { systemProcesses } from '../src/system/processes.ts'

const PROGRAM = `
  const { systemProcesses } = await import(${JSON.stringify(new URL('../src/system/processes.ts', import.meta.url))})
  process.stdout.write(systemProcesses()?.self ?? 'none')
  process.stdin.resume()`

test('a process is known to have ended only if it was seen running, with its scope and start time', async () => {
  const processes = systemProcesses()
  expect(processes !== undefined).toBe(process.platform === 'linux')
  if (processes === undefined) return
  using child = spawn(process.execPath, ['--input-type=module', '--eval', PROGRAM])
  const [id] = (await once(child.stdout, 'data')) as [Buffer]
  const changed = (at: number): Uint8Array => id.with(at, (id.at(at) as number) ^ 1)
  const [otherBoot, otherStart] = [changed(0), changed(-1)]
  for (const unknown of [otherBoot, otherStart, id.subarray(1), processes.self]) expect(processes.watch(unknown)).toBeUndefined()
  const hasEnded = processes.watch(id)
  child.kill('SIGSTOP')
  expect(hasEnded?.()).toBe(false)
  child.kill('SIGKILL')
  await once(child, 'exit')
  expect([hasEnded?.(), processes.watch(id)]).toEqual([true, undefined])
})
