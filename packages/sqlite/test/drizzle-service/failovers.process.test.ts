// @module-tag campaign
// In CI, ../kills.process.test.ts kills real members, and ../sql/orms.test.ts runs Drizzle.
import { join } from 'node:path'
import { setTimeout as pass } from 'node:timers/promises'
import { expect, it, onTestFailed, onTestFinished, vi } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { ProcessGroup } from '../../../raft/test/process/processes.ts'

const KILLS = sized(1, 10)
const RESTARTS = sized(1, 3)
vi.setConfig({ testTimeout: (60_000 + KILLS * 20_000) * TIME_FACTOR })

it(`a Drizzle service without retries loses and doubles nothing in ${KILLS} kills of the leader and ${RESTARTS} restarts`, async () => {
  const group = new ProcessGroup({ program: join(import.meta.dirname, 'service.ts'), listen: LOOPBACK.tls })
  const { members } = group
  onTestFinished(() => group[Symbol.asyncDispose]())
  onTestFailed(() => console.error(members.map((member) => member.child.recentOutput()).join('\n\n')))
  for (const inMemory of [false, false, false, true]) await group.add({ inMemory })
  await group.lines()

  const serving = new Set([0, 1, 2, 3])
  const fates = new Map()
  const times = []
  const ending = new AbortController()
  onTestFinished(() => ending.abort())
  const callers = [...serving, ...serving].map(async (i) => {
    for (; !ending.signal.aborted; await pass(sized(100, 50))) {
      if (!serving.has(i)) continue
      const line = `call-${fates.size}`
      fates.set(line, 'under way')
      fates.set(line, await members[i].execute(line))
      if (fates.get(line) === 'done') times.push(performance.now())
    }
  })
  const progress = (from = times.length) => vi.waitUntil(() => times.length > from + 20, 30_000 * TIME_FACTOR)
  /** Returns the longest time without an acknowledgement, in ms. */
  async function replace(i, end) {
    const from = times.length
    serving.delete(i)
    await end(members[i].child)
    await progress()
    await (await group.launch(i)).state()
    serving.add(i)
    await progress()
    return Math.round(Math.max(...times.slice(from).map((at, n) => at - times[from + n - 1])))
  }
  async function close(child) {
    child.say('close')
    expect(await child.over).toContain('exit code 0')
  }

  await progress()
  const leader = async () => members.indexOf(await group.leaderOf(members.slice(0, 3)))
  const pauses = { kills: [], restarts: [] }
  for (let n = 0; n < KILLS; n++) pauses.kills.push(await replace(await leader(), (child) => child.kill()))
  const first = await leader()
  for (let n = 0; n < RESTARTS; n++) pauses.restarts.push(await replace((first + n) % 3, close))
  ending.abort()
  await Promise.all(callers)

  const { done, gone = [], ...failed } = Object.groupBy(fates.keys(), (line) => fates.get(line))
  process.stdout.write(`${JSON.stringify({ done: done.length, killedWithTheirProcess: gone.length, failed, pauses })}\n`)
  const [ledger, ...others] = await group.lines()
  expect(others).toEqual([ledger, ledger, ledger])
  expect(ledger.map((row) => Number.parseInt(row))).toEqual([...ledger.keys()])
  const applied = new Set(ledger.map((row) => row.split(' ')[1]))
  expect(applied.size).toBe(ledger.length)
  expect(applied.difference(new Set(gone))).toEqual(new Set(done))
  expect(failed).toEqual({})
})
