// @module-tag campaign
// In CI, examples/conflict.process.test.ts lets real members return after a recovery.
import { join } from 'node:path'
import { expect, it, onTestFailed, onTestFinished, vi } from 'vitest'
import { sized, TIME_FACTOR } from '../../../tools/test/time.ts'
import { ProcessGroup } from '../../raft/test/process/processes.ts'
import { contents, fileIn } from './support.ts'

const ROUNDS = Array.from({ length: sized(1, 5) }, (_, i) => i + 1)
const PATIENCE = { timeout: 40_000 * TIME_FACTOR, interval: 250 }
vi.setConfig({ testTimeout: 120_000 * TIME_FACTOR })

it.each(ROUNDS)('every row stays when two lost members return together after recover(), round %d', async () => {
  const group = new ProcessGroup({ program: join(import.meta.dirname, 'bank.ts'), retention: 4_096 })
  const { members } = group
  onTestFinished(() => group[Symbol.asyncDispose]())
  onTestFailed(() => console.error(members.map((member) => member.child.recentOutput()).join('\n\n')))
  const written = []
  async function write(count, holders) {
    const lines = Array.from({ length: count }, (_, i) => `${written.length + i}`)
    expect(await Promise.all(lines.map((line) => members[0].execute(line)))).toEqual(lines.map(() => 'done'))
    written.push(...lines)
    for (const i of holders)
      await expect.poll(() => contents(fileIn(group.directoryOf(i))).ledger.map(({ line }) => line), PATIENCE).toEqual(written)
  }

  for (let i = 0; i < 3; i++) await group.add()
  await write(100, [0, 1, 2])
  await Promise.all([members[1].kill(), members[2].kill()])
  await Promise.all([group.add(), group.add()])
  expect(await members[0].execute('recover')).toBe('done')
  await write(200, [0, 3, 4])

  const old = [group.spawn(1), group.spawn(2)]
  await Promise.race([members[0], ...old].map((member) => member.that(({ surprise }) => surprise === 'superseded')))
  await write(1, [0, 1, 2, 3, 4])
})
