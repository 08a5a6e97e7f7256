import { expect, test } from 'vitest'
import { callSite } from '../src/async/call-site.ts'

/** Makes calls in one synchronous stretch, and returns how many of them got a stack trace. */
async function traced(calls: number): Promise<number> {
  const sites = Array.from({ length: calls }, () => callSite(() => {}))
  await Promise.resolve()
  return sites.filter((site) => site !== undefined).length
}

test('eight calls in a row get a stack trace, and only one after a longer burst', async () => {
  await traced(1)
  const counts: number[] = []
  for (const calls of [8, 8, 9, 100, 2, 2]) counts.push(await traced(calls))
  expect(counts).toEqual([8, 8, 8, 1, 1, 2])
})
