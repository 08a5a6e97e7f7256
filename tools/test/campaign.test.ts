import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { readArguments } from '../campaign/arguments.ts'
import { PARTS } from '../campaign/parts.ts'
import type { Part } from '../campaign/parts.ts'
import { follow, plan } from '../campaign/plan.ts'
import { summaryOf } from '../campaign/summary.ts'
import { root } from './workspace.ts'

const a = { name: 'a', least: 10, weight: 3 }
const b = { name: 'b', least: 20, weight: 1 }
const fixed = { name: 'fixed', least: 100, weight: 0 }

const shares = (parts: readonly (typeof a)[], seconds: number): Record<string, number> =>
  Object.fromEntries(plan(parts, seconds).map((slot) => [slot.part.name, slot.seconds]))
const partOf = (name: string): Part => PARTS.find((part) => part.name === name)!

describe('the plan', () => {
  it('gives each part its minimum and divides the rest by weight', () => {
    expect(shares([a, b, fixed], 170)).toEqual({ a: 40, b: 30, fixed: 100 })
    expect(shares([fixed], 170)).toEqual({ fixed: 100 })
  })

  it('omits a part that does not fit, and still admits later ones', () => {
    expect(shares([a, fixed, b], 70)).toEqual({ a: 40, b: 30 })
    expect(shares([a, b], 9)).toEqual({})
  })

  it('has every part by default, and 20 minutes of soak', () => {
    const { parts, seconds } = readArguments([])
    expect(plan(parts, seconds)).toHaveLength(PARTS.length)
    expect(shares(parts, seconds)['soak']).toBeGreaterThanOrEqual(20 * 60)
  })

  it.each([
    [20, { fixed: 100, b: 50, a: 100 }, []],
    [140, { fixed: 100, b: 20, a: 10 }, []],
    [155, { fixed: 100, a: 15 }, [b]],
  ])('adapts when the fixed part takes %d s', async (took, given, omitted) => {
    let left = 170
    const seen: Record<string, number> = {}
    const rest = await follow(
      [a, b, fixed],
      () => left,
      async ({ part, seconds }) => {
        seen[part.name] = seconds
        left -= part === fixed ? took : seconds
      },
    )
    expect({ seen, rest, left }).toEqual({ seen: given, rest: omitted, left: 0 })
  })
})

it('runs programs that exist, with positive amounts of work', () => {
  for (const part of PARTS) {
    const { args } = part.command(part.least, 7)
    for (const file of args.filter((arg) => arg.endsWith('.ts'))) expect(existsSync(join(root, file)), file).toBe(true)
    expect(args.filter((arg) => Number(arg) <= 0)).toEqual([])
  }
})

it('reads the arguments', () => {
  const parts = [partOf('groups'), partOf('soak')]
  expect(readArguments(['--minutes', '0.5', '--seed', '7', '--only', 'soak,groups'])).toEqual({ seconds: 30, seed: 7, parts })
})

it.each([
  ['--minutes soon', '--minutes is soon'],
  ['--minutes 0', '--minutes is 0'],
  ['--seed 1.5', '--seed is 1.5'],
  ['--only groups,grops', '"grops"'],
  ['--only soak --minutes 1', 'needs 5.0 min'],
  ['--hours 1', '--hours'],
])('refuses %s', (line, message) => {
  expect(() => readArguments(line.split(' '))).toThrow(message)
})

it('reports coverage, replays and omissions', () => {
  const done = (name: string, failure: string | undefined, output: string) => {
    const part = partOf(name)
    return { part, command: part.command(60, 7), seconds: 90, failure, output }
  }
  const results = [
    done('groups', undefined, '50 seeds\nplayed seeds 7 to 56'),
    done('network', 'exit code 1', '  replay:   pnpm sim --world network --seed 8\nplayed seeds 7 to 8'),
    done('properties', 'exit code 1', '      Tests  1 failed | 2 passed (3)\n'),
  ]
  expect(summaryOf(results, [partOf('soak')])).toEqual([
    'passed   groups (1.5 min): seeds 7 to 56',
    'FAILED   network (1.5 min): exit code 1; seeds 7 to 8',
    '  replay: pnpm sim --world network --seed 8',
    'FAILED   properties (1.5 min): exit code 1; 1 failed | 2 passed (3)',
    '  replay: FC_SEED=7 pnpm exec vitest run --config vitest.workspace.ts --project deterministic',
    'not run  soak: needs 5.0 min',
  ])
})
