import { join } from 'node:path'
import { setTimeout as pass } from 'node:timers/promises'
import { expect, it, onTestFailed, onTestFinished, vi } from 'vitest'
import { sized, TIME_FACTOR } from '../../../tools/test/time.ts'
import { ProcessGroup } from '../../raft/test/process/processes.ts'
import { seededBelow } from '../../raft/test/process/rounds.ts'
import { contents, fileIn } from './support.ts'

const KILLS = sized(3, 20)
const PATIENCE = { timeout: 30_000 * TIME_FACTOR }
vi.setConfig({ testTimeout: (60_000 + KILLS * 15_000) * TIME_FACTOR })

it(`three members and two clients move money through ${KILLS} kills, and every acknowledged transfer counts once`, async () => {
  // The log is short, so that a member that was away needs a transfer of the file.
  const group = new ProcessGroup({ program: join(import.meta.dirname, 'bank.ts'), retention: 32 })
  onTestFinished(() => group[Symbol.asyncDispose]())
  onTestFailed(() => console.error(group.members.map((member) => member.child.recentOutput()).join('\n\n')))
  for (const inMemory of [false, false, false, true, true]) await group.add({ inMemory })
  const { members } = group
  const [below, pick, fates, processes, ending] = [
    seededBelow('kills'),
    seededBelow('money'),
    new Map(),
    [...members],
    new AbortController(),
  ]
  onTestFinished(() => ending.abort())
  const writers = [0, 1, 2, 3, 3, 3, 4, 4, 4].map(async (i) => {
    for (; !ending.signal.aborted; await pass(10)) {
      if (members[i].isOver) continue
      const line = [fates.size, pick(4), pick(4), pick(90)].join(' ')
      fates.set(line, 'under way')
      fates.set(line, await members[i].execute(line))
    }
  })
  const having = (wanted) => [...fates].filter(([, fate]) => fate === wanted).map(([line]) => line)
  const progress = (from = having('done').length) => vi.waitUntil(() => having('done').length > from + 50, PATIENCE)

  await progress()
  for (let round = 0; round < KILLS; round++) {
    await pass(below(sized(300, 2_000)))
    const first = below(3)
    const victims = [0, 1, 2, 0, 1].slice(first, first + [1, 3, 1, 2][round % 4])
    await Promise.all(victims.map((i) => members[i].kill()))
    await Promise.all(victims.map((i) => pass(below(sized(300, 2_000))).then(() => processes.push(group.spawn(i)))))
    await progress()
  }
  ending.abort()
  await Promise.all(writers)
  expect(await members[3].execute('last')).toBe('done')
  const files = () => [0, 1, 2].map((i) => contents(fileIn(group.directoryOf(i))))
  await expect.poll(() => files().map(({ ledger }) => ledger.at(-1).line), PATIENCE).toEqual(['last', 'last', 'last'])
  await Promise.all(members.map((member) => member.kill()))

  const [file, ...others] = files()
  expect(others).toEqual([file, file])
  const lines = file.ledger.slice(0, -1).map(({ line }) => line)
  const applied = new Set(lines)
  expect(applied.size).toBe(lines.length)
  expect(having('done').filter((line) => !applied.has(line))).toEqual([])
  expect(new Set(having('ERR_HANDLER_FAILED').map((line) => applied.has(line)))).toEqual(new Set([false]))
  const balances = [100n, 100n, 100n, 100n]
  for (const [, from, to, cents] of lines.map((line) => line.split(' '))) {
    balances[from] -= BigInt(cents)
    balances[to] += BigInt(cents)
  }
  expect(file.accounts.map(({ cents }) => cents)).toEqual(balances)
  expect(processes.flatMap(({ told }) => told).filter(({ ended, surprise }) => ended ?? surprise)).toEqual([])
  for (const { child } of processes) expect(await child.over).toBeUndefined() // no process has ended by itself
})
