import { afterEach, expect, it } from 'vitest'
import { killAll, start } from '../tools/test/terminal.ts'
import type { Terminal } from '../tools/test/terminal.ts'

afterEach(killAll)

/** Resolves when a number is missing from the terminal's orders, because the other process took it. */
async function skipsAnOrder(terminal: Terminal): Promise<void> {
  let expected = 1
  while (Number(await terminal.next(/^took order (\d+)$/m)) === expected) expected++
}

it('two copies of shop.ts share their orders and jobs, and leave on Ctrl+C', { tags: ['slow'] }, async () => {
  const terminals = [start('examples/shop.ts'), start('examples/shop.ts')]
  await Promise.all(terminals.map(skipsAnOrder))
  await Promise.any(terminals.map((terminal) => terminal.first(/^sent receipt 1$/m)))
  for (const terminal of terminals) terminal.interrupt()
  expect(await Promise.all(terminals.map(({ ended }) => ended))).toEqual([0, 0])
})
