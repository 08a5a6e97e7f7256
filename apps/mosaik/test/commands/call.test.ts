import { Readable } from 'node:stream'
import { format } from 'node:util'
import { silentLogger, sleep } from '@mosaik/core'
import { defineFunction, defineStreamingFunction, type Network } from '@mosaik/node'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { call } from '../../src/commands/call.ts'
import type { Value } from '../typed.ts'
import { simulate } from './simulated.ts'

const Echo = defineFunction<unknown, unknown, unknown>('echo')
const Count = defineStreamingFunction<number, number>('count')
const never = (): Promise<never> => new Promise(() => {})

afterEach(() => vi.restoreAllMocks())

/** Resolves with the exit code and the error of a command that fails. */
const failure = (command: Promise<unknown>): Promise<readonly unknown[]> =>
  command.then(
    () => ['succeeded'],
    (error: Error & { code: string }) => [call.exitCodeOf?.(error), error.code, error.message],
  )

function serveName({ functions, discovery }: Network): void {
  functions.serve(Echo, () => discovery.me.about?.label)
}

describe('the input', () => {
  it('is JSON, text or nothing, and the result keeps its types', { tags: ['slow'] }, () =>
    simulate(async ({ node, mosaik }) => {
      const inputs: unknown[] = []
      ;(await node('ann')).functions.serve(Echo, (input) => (inputs.push(input), input))
      expect(await mosaik('call echo {"n":{"$bigint":"7"}}')).toEqual([{ n: { $bigint: '7' } }])
      expect(await mosaik('call echo ETH')).toEqual(['ETH'])
      expect(await mosaik('call echo')).toEqual([{ $undefined: true }])
      await expect(mosaik('call echo {"n":')).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
      expect(inputs).toEqual([{ n: 7n }, 'ETH', undefined])
    }),
  )

  it('is the whole standard input if it is -', { tags: ['slow'] }, () =>
    simulate(async ({ node, mosaik }) => {
      ;(await node('ann')).functions.serve(Echo, (input) => input)
      const piped = (...pieces: readonly (string | number[])[]): Promise<unknown> => {
        vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from(pieces.map((piece) => Buffer.from(piece))) as never)
        return mosaik('call echo -')
      }
      expect(await piped('{\n"a":', ' 1\n}\n')).toEqual([{ a: 1 }])
      expect(await piped('two\nlines\n')).toEqual(['two\nlines'])
      await expect(piped()).rejects.toThrow('the standard input is empty')
      await expect(piped([0x81])).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
    }),
  )
})

describe('the handler', () => {
  it('is chosen by --node, or by --key as a program chooses it', { tags: ['slow'] }, () =>
    simulate(async ({ node, mosaik }) => {
      const [ann, bob, eve] = [await node('ann'), await node('bob'), await node('eve')]
      for (const each of [ann, bob]) serveName(each)
      const echo = eve.functions.caller(Echo)
      await echo.when.available({ minimumOf: 2 })
      for (const key of ['a', 'b', 'c', 'd', 'e']) expect(await mosaik(`call echo --key ${key}`)).toEqual([await echo.call(0, { key })])
      for (const name of ['ann', 'bob', 'bob', 'ann']) expect(await mosaik(`call echo --node ${name}`)).toEqual([name])
      expect(await failure(mosaik('call echo --node eve'))).toEqual([3, 'ERR_NOT_FOUND', expect.stringContaining('eve does not serve')])
      expect(await failure(mosaik('call echo --node anne'))).toEqual([3, 'ERR_NOT_FOUND', expect.stringContaining('did you mean "ann"')])
    }),
  )

  it('is every handler with --all, each with its own outcome', () =>
    simulate(async ({ node, mosaik }) => {
      const [ann, bob] = [await node('ann'), await node('bob')]
      serveName(ann)
      bob.functions.serve(Echo, (input) => (input === 'hang' ? never() : input === 'fail' ? Promise.reject(Echo.error({ n: 1n })) : 'bob'))
      const ofAnn = { peerId: ann.local.id, name: 'ann', ran: 'yes', result: 'ann' }
      expect(new Set(await mosaik('call echo --all'))).toEqual(
        new Set([ofAnn, { ...ofAnn, peerId: bob.local.id, name: 'bob', result: 'bob' }]),
      )
      const values: Value[] = []
      const failed = mosaik('call echo fail --all', { onValue: (value) => void values.push(value) })
      expect(await failure(failed)).toEqual([4, 'ERR_INCOMPLETE', 'the call failed on 1 of 2 handlers\nThe call ran.'])
      expect(values).toContainEqual(ofAnn)
      expect(values.find(({ name }) => name === 'bob')).toMatchObject({
        error: { code: 'ERR_APPLICATION', value: { n: { $bigint: '1' } } },
      })
      expect((await failure(mosaik('call echo hang --all --timeout 1s')))[0]).toBe(1)
    }))
})

describe('the function', () => {
  it('is suggested if its name is mistyped, and awaited with --wait', () =>
    simulate(async ({ node, mosaik }, world) => {
      const ann = await node('ann')
      serveName(ann)
      const message = 'no reachable node serves a function "ecko"; did you mean "echo"?\nThe call did not run.'
      expect(await failure(mosaik('call ecko'))).toEqual([3, 'ERR_NOT_FOUND', message])
      const warnings: string[] = []
      const logger = { ...silentLogger, warn: (...words: unknown[]) => void warnings.push(format(...words)) }
      const late = mosaik('call ecko 1 --wait', { logger })
      await sleep(world.clock, 10_000)
      expect(warnings).toEqual(['no result from ecko yet; still waiting'])
      ann.functions.serve(defineFunction<number, string>('ecko'), () => 'late')
      expect(await late).toEqual(['late'])
    }))

  it('is chosen by its version and kind', { tags: ['slow'] }, () =>
    simulate(async ({ node, mosaik }) => {
      const { functions } = await node('ann')
      functions.serve(defineFunction<void, string>('it', {}, { version: 20_260_131 }), () => 'new')
      expect(await mosaik('call it')).toEqual(['new'])
      functions.serve(defineFunction<void, string>('it'), () => 'old')
      functions.serve(defineStreamingFunction<void, string>('it'), async function* () {
        yield* ['o', 'ld']
      })
      await expect(mosaik('call it')).rejects.toThrow('choose one with --function-version: none, 20260131')
      expect(await mosaik('call it --function-version none')).toEqual(['old'])
      expect(await mosaik('call it --function-version 20260131')).toEqual(['new'])
      expect(await mosaik('call it --streaming')).toEqual(['o', 'ld'])
      await expect(mosaik('call it --function-version 3')).rejects.toThrow(
        'only as version none, version none (streaming), version 20260131',
      )
    }),
  )

  it('is found on a node that gives no reports', { tags: ['slow'] }, () =>
    simulate(async ({ node, mosaik }, world) => {
      const bootstrap = (await node('ann')).local.addresses
      const { functions } = await world.node('shop', { inspect: false, discovery: { bootstrap } })
      functions.serve(defineStreamingFunction<void, number>('it', {}, { version: 7 }), async function* () {
        yield 1
      })
      await sleep(world.clock, 2_000)
      expect(await mosaik('call it')).toEqual([1])
    }),
  )
})

describe('the exit code', () => {
  it('is 4 if the call ran, 3 if it did not, and 1 if that is unknown', { tags: ['slow'] }, () =>
    simulate(async ({ node, mosaik }) => {
      const { functions } = await node('ann')
      const serve = (name: string, run: () => unknown, options = {}): unknown =>
        functions.serve(defineFunction<void, unknown>(name), run, options)
      functions.serve(Echo, (input) => Promise.reject(Echo.error(input)))
      serve('throws', () => Promise.reject(new Error('broken')))
      serve('hangs', never, { concurrency: 1 })
      serve('closed', () => 1, { require: () => false })
      const strict = { '~standard': { version: 1, vendor: 'test', validate: () => ({ issues: [{ message: 'too small' }] }) } } as const
      functions.serve(defineFunction('strict', { input: strict }), () => {})
      const outcome = (command: string): Promise<readonly unknown[]> => failure(mosaik(`call ${command} --timeout 1s`))
      expect(await outcome('echo [1]')).toEqual([4, 'ERR_APPLICATION', 'function echo reported the error [1]\nThe call ran.'])
      expect(await outcome('throws')).toEqual([4, 'ERR_HANDLER_FAILED', 'function throws failed on ann: broken\nThe call ran.'])
      expect(await outcome('hangs')).toEqual([
        1,
        'ERR_TIMEOUT',
        expect.stringMatching(/on ann timed out after 1\d{3} ms\nThe call may have run.$/),
      ])
      expect(await outcome('hangs')).toEqual([3, 'ERR_BUSY', expect.stringContaining('did not run')])
      expect(await outcome('hangs --all')).toEqual([3, 'ERR_INCOMPLETE', expect.stringContaining('did not run')])
      expect(await outcome('closed')).toEqual([3, 'ERR_NOT_ALLOWED', expect.stringContaining('does not admit')])
      expect(await outcome('strict 1')).toEqual([3, 'ERR_INVALID_DATUM', expect.stringContaining('too small')])
      expect(await outcome('missing --wait')).toEqual([3, 'ERR_OFFLINE', expect.stringContaining('did not run')])
    }),
  )

  it('is 3 without a network', () => simulate(async ({ mosaik }) => expect((await failure(mosaik('call echo')))[0]).toBe(3)))

  it.each([false, true])('says that a lost call may have run, unless it is repeated; idempotent: %s', (idempotent) =>
    simulate(async ({ node, mosaik }, world) => {
      let runs = 0
      for (const network of [await node('ann'), await node('bob')]) {
        network.functions.serve(defineFunction<void, string>('pay', {}, { idempotent }), () => {
          if (++runs > 1) return 'paid'
          world.clock.after(1, () => world.crash(network))
          return never()
        })
      }
      const outcome = await failure(mosaik('call pay'))
      expect([runs, ...outcome.slice(0, 2)]).toEqual(idempotent ? [2, 'succeeded'] : [1, 1, 'ERR_UNKNOWN'])
    }),
  )

  it('is 1 after a signal, but 0 once a streaming call has delivered a result', () =>
    simulate(async ({ node, mosaik }) => {
      const { functions } = await node('ann')
      const [plain, streaming] = [new AbortController(), new AbortController()]
      functions.serve(Echo, () => (plain.abort(), never()))
      functions.serve(Count, async function* () {
        yield 1
        await never()
      })
      expect((await failure(mosaik('call echo', { signal: plain.signal }))).slice(0, 2)).toEqual([1, 'ERR_INTERRUPTED'])
      expect(await mosaik('call count', { signal: streaming.signal, onValue: () => streaming.abort() })).toEqual([1])
      expect(await failure(mosaik('call count --timeout 1s'))).toEqual([4, 'ERR_TIMEOUT', expect.stringMatching(/ms\nThe call ran.$/)])
    }))
})
