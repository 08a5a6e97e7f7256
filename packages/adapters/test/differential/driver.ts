import assert from 'node:assert'
import { inspect } from 'node:util'
import { seededPrng } from '@mosaik/core'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { canRun } from '../../../../tools/test/prerequisite.ts'
import { missingRedis, type RedisServer, startRedis } from './redis.ts'

export interface Random {
  /** Returns an integer from 0 to `count` - 1. */
  below(count: number): number
  pick<const T>(choices: readonly T[]): T
}

/** The name of a method of `Side`, and its arguments. */
export type Call = readonly [name: string, ...args: unknown[]]

/** One of the two implementations. Its methods return what a program can observe, in a form that is equal on both sides. */
export type Side = Readonly<Record<string, (...args: never[]) => unknown>>

/** What one seed compares. */
export interface Pair {
  readonly mosaik: Side
  readonly redis: Side
  /** The options that the seed chose, for the report of a failure. */
  readonly settings?: unknown
  next(): Call
}

export interface Run {
  readonly seed: number
  readonly random: Random
  /** One server for all seeds of the test. It keeps the data of earlier seeds. */
  readonly server: RedisServer
  /** Disposed at the end of the seed. */
  readonly stack: AsyncDisposableStack
}

/**
 * Defines a test for each seed, which makes `calls` random calls on both sides and expects equal results. Pass
 * `seeds: sized(1, 200)` in the test file itself, where the campaign looks for it.
 */
export function differential(title: string, size: { seeds: number; calls: number }, start: (run: Run) => Promise<Pair>): void {
  describe.runIf(canRun(title, missingRedis))(title, () => {
    let server: RedisServer
    beforeAll(async () => void (server = await startRedis()))
    afterAll(() => server[Symbol.asyncDispose]())

    it.each(Array.from({ length: size.seeds }, (_, index) => index + 1))('seed %d', async (seed) => {
      await using stack = new AsyncDisposableStack()
      const pair = await start({ seed, random: randomOf(`${title} ${seed}`), server, stack })
      const lines = [`${title}, seed ${seed}, settings ${show(pair.settings)}`]
      for (let count = 0; count < size.calls; count++) {
        const call = pair.next()
        const [redis, mosaik] = [await outcome(pair.redis, call), await outcome(pair.mosaik, call)]
        lines.push(`${call[0]}(${call.slice(1).map(show).join(', ')}) → ${show(redis)}`)
        try {
          assert.deepStrictEqual(mosaik, redis)
        } catch (cause) {
          throw new Error(`${lines.join('\n')}\nwith Redis, but with Mosaik → ${show(mosaik)}`, { cause })
        }
      }
    })
  })
}

function randomOf(seed: string): Random {
  const prng = seededPrng(seed)
  const below = (count: number): number => Math.floor(prng.float() * count)
  return { below, pick: (choices) => choices[below(choices.length)] as never }
}

/** An error counts as a result with its message. A side that expects errors with other words catches them itself. */
async function outcome(side: Side, [name, ...args]: Call): Promise<unknown> {
  const method = side[name]
  assert.ok(method, `a side lacks the method ${name}`)
  try {
    return await method(...(args as never[]))
  } catch (error) {
    return { threw: String(error) }
  }
}

function show(value: unknown): string {
  return inspect(value, { depth: 6, breakLength: Infinity, compact: true, maxStringLength: 200 })
}
