import { afterEach, expect, it } from 'vitest'
import { killAll, start } from '../tools/test/terminal.ts'

afterEach(killAll)

it("two copies of the README's program find each other by the network's name, and leave on Ctrl+C", async () => {
  const terminals = [start('examples/ticks.ts'), start('examples/ticks.ts')]
  const speakers = await Promise.all(terminals.map((terminal) => terminal.first(/^(\S+) says \d+/m)))
  expect(new Set(speakers).size).toBe(2)
  for (const terminal of terminals) terminal.interrupt()
  expect(await Promise.all(terminals.map(({ ended }) => ended))).toEqual([0, 0])
})
