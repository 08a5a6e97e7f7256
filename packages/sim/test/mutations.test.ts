import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { MUTATIONS } from '../src/mutations/list.ts'
import { editsOf, mutate, urlOf } from '../src/mutations/mutation.ts'
import { checkMutation } from '../src/mutations/verdict.ts'
import type { Play } from '../src/mutations/verdict.ts'

it.each(MUTATIONS)('$name applies to exactly one place of each file', (mutation) => {
  for (const edit of editsOf(mutation)) {
    const source = readFileSync(urlOf(edit), 'utf8')
    expect(mutate(source, edit)).not.toBe(source)
  }
})

it('gives each mutation its own name', () => {
  expect(new Set(MUTATIONS.map(({ name }) => name)).size).toBe(MUTATIONS.length)
})

it('replaces literally, and refuses text that is missing or repeated', () => {
  const fault = { name: 'x', file: 'x.ts', find: 'a', replacement: '$&$&', invariant: 'x', seed: 1 }
  expect(mutate('bab', fault)).toBe('b$&$&b')
  expect(() => mutate('b', fault)).toThrow('0 times')
  expect(() => mutate('aa', fault)).toThrow('2 times')
})

describe('the verdict', () => {
  const failing =
    (seeds: readonly number[], what = 'two leaders'): Play =>
    async (seed) =>
      seeds.includes(seed) ? { invariant: 'one-leader-a-term', rule: '', what, at: 0 } : undefined

  it('tries the recorded seed first, then searches from 1 to the limit', async () => {
    expect(await checkMutation({ seed: 9 }, 5, failing([2, 9]), failing([]))).toMatchObject({ type: 'caught', seed: 9 })
    expect(await checkMutation({ seed: 9 }, 5, failing([5]), failing([]))).toMatchObject({ type: 'caught', seed: 5 })
    expect(await checkMutation({ seed: 9 }, 5, failing([6]), failing([]))).toEqual({ type: 'survived' })
  })

  it('begins the search at `from`', async () => {
    expect(await checkMutation({ seed: 9, from: 301 }, 5, failing([2, 305]), failing([]))).toMatchObject({ type: 'caught', seed: 305 })
  })

  it('does not count a seed that also fails without the mutation', async () => {
    expect(await checkMutation({ seed: 2 }, 5, failing([2]), failing([2]))).toEqual({ type: 'survived' })
  })

  it('does not count a replacement that does not run', async () => {
    expect(await checkMutation({ seed: 2 }, 5, failing([2], 'n1 has failed: peers is not defined'), failing([]))).toMatchObject({
      type: 'invalid',
    })
    expect(await checkMutation({ seed: 2 }, 5, () => Promise.reject(new SyntaxError('x')), failing([]))).toMatchObject({ type: 'invalid' })
  })
})
