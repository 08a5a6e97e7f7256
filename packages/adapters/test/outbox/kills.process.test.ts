// @module-tag campaign
// In CI, faults.long.test.ts kills the same service in the simulated world, and the tests of `sqlite` kill real members.
import { join } from 'node:path'
import { setTimeout as pass } from 'node:timers/promises'
import { expect, it, onTestFailed, onTestFinished, vi } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { ProcessGroup } from '../../../raft/test/process/processes.ts'

const PODS = [3, 4]
const PATIENCE = { timeout: 30_000 * TIME_FACTOR, interval: 250 }
vi.setConfig({ testTimeout: 90_000 * TIME_FACTOR })

it('gives every order one effect while each of three replicas and two pods is killed', async () => {
  const group = new ProcessGroup({ program: join(import.meta.dirname, 'service.ts'), listen: LOOPBACK.tls })
  const { members } = group
  onTestFinished(() => group[Symbol.asyncDispose]())
  onTestFailed(() => console.error(members.map((member) => member.child.recentOutput()).join('\n\n')))
  for (const inMemory of [false, false, false, true, true]) await group.add({ inMemory })
  await group.lines()

  const acknowledged = []
  const ending = new AbortController()
  onTestFinished(() => ending.abort())
  let count = 0
  const callers = [...PODS, ...PODS].map(async (i) => {
    for (; !ending.signal.aborted; await pass(20)) {
      const line = `order-${count++}`
      if (!members[i].isOver && (await members[i].execute(line)) === 'done') acknowledged.push(`${line} 1`)
    }
  })
  const progress = (from = acknowledged.length) => vi.waitUntil(() => acknowledged.length > from + 30, PATIENCE)
  for (const i of members.keys()) {
    await progress()
    await members[i].kill()
    await progress()
    await (await group.launch(i)).state()
  }
  ending.abort()
  await Promise.all(callers)

  const stored = async () => (await members[0].state()).lines
  await vi.waitFor(async () => expect((await stored()).filter((line) => !line.endsWith(' 1'))).toEqual([]), PATIENCE)
  expect(new Set(acknowledged).difference(new Set(await stored()))).toEqual(new Set())
  process.stdout.write(`${(await stored()).length} orders, ${acknowledged.length} acknowledged\n`)
})
