import { deriveId, MosaikError, uniqueId } from '@mosaik/core'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { createFunctions, defineFunction, defineStreamingFunction, FunctionCloseReasons } from '../src/index.ts'
import { staged, times, withCode } from './support.ts'

const INVALID = withCode('ERR_INVALID_OPTION')

it('the id comes from the name, the version and whether the function streams, but not from its rules', () => {
  const v2 = deriveId(uniqueId('f'), 'v2')
  expect(defineFunction('f', {}, { require: () => false })).toMatchObject({ id: uniqueId('f'), name: 'f' })
  expect(defineFunction('f', {}, { version: 2 }).id).toBe(v2)
  expect(defineFunction('f', {}, { version: 0 }).id).toBe(deriveId(uniqueId('f'), 'v0'))
  expect(defineStreamingFunction('f').id).toBe(deriveId(uniqueId('f'), 'streaming'))
  expect(defineStreamingFunction('f', {}, { version: 2 }).id).toBe(deriveId(v2, 'streaming'))
})

it.each([
  ['an empty name', ['']],
  ['a schema in place of the types', ['f', z.string()]],
  ['a type that is neither a schema nor a codec', ['f', { input: 5 }]],
  ['a negative version', ['f', {}, { version: -1 }]],
  ['a fractional version', ['f', {}, { version: 1.5 }]],
  ['a concurrency of 0', ['f', {}, { handler: { concurrency: 0 } }]],
  ['attempts without idempotent', ['f', {}, { caller: { attempts: 2 } }]],
  ['hedgeAfter without idempotent', ['f', {}, { caller: { hedgeAfter: 10 } }]],
  ['0 attempts', ['f', {}, { idempotent: true, caller: { attempts: 0 } }]],
  ['11 attempts', ['f', {}, { idempotent: true, caller: { attempts: 11 } }]],
  ['a requireTicket that is undefined', ['f', {}, { requireTicket: undefined }]],
])('defining a function with %s throws ERR_INVALID_OPTION', (_, args) => {
  for (const define of [defineFunction, defineStreamingFunction]) expect(() => define(...(args as [string]))).toThrow(INVALID)
})

it('isError is true only for an ERR_APPLICATION of the same function', () => {
  const [f, again, g] = ['f', 'f', 'g'].map((name) => defineFunction<void, void, number>(name))
  const error = f?.error(7)
  expect(error).toMatchObject({ code: 'ERR_APPLICATION', value: 7 })
  expect([f, again, g].map((definition) => definition?.isError(error))).toEqual([true, true, false])
  expect([undefined, null, new MosaikError('ERR_APPLICATION', '')].some((other) => f?.isError(other))).toBe(false)
})

it('the close reasons have the codes 11403, 11404, 11500 and 11509', () => {
  const codes = Object.values(FunctionCloseReasons).map(({ name, code }) => [name, code])
  expect(Object.fromEntries(codes)).toEqual({ NotAllowed: 11403, FunctionNotFound: 11404, HandlerFailure: 11500, NoCapacity: 11509 })
})

it(
  'creating the functions, or serving a function, a second time throws ERR_ALREADY_EXISTS',
  staged(async ({ node }) => {
    const { discovery, functions } = await node()
    const F = defineFunction('f')
    expect(() => createFunctions(discovery)).toThrow(withCode('ERR_ALREADY_EXISTS'))
    const handler = functions.serve(F, () => {})
    expect(() => functions.serve(F, () => {})).toThrow(withCode('ERR_ALREADY_EXISTS'))
    await handler.close()
    expect(functions.serve(F, () => {}).id).toBe(F.id)
  }),
)

it(
  'serve and caller throw ERR_INVALID_OPTION for bad arguments, and ERR_CLOSED after close',
  staged(async ({ node }) => {
    const { functions, discovery, warnings } = await node()
    const F = defineFunction('f')
    expect(() => functions.serve({ ...F }, () => {})).toThrow(INVALID)
    expect(() => functions.serve(F, undefined as never)).toThrow(INVALID)
    expect(() => functions.serve(F, () => {}, { concurrency: 1.5 })).toThrow(INVALID)
    expect(() => functions.caller(F, { attempts: 2 })).toThrow(INVALID)
    expect(() => functions.caller(F, { timeout: 0 })).toThrow(INVALID)
    expect(discovery.me).not.toHaveProperty('functions')
    functions.caller(F, { timout: 5 } as never)
    expect(warnings).toEqual([expect.stringContaining('did you mean timeout?')])
    void functions.close()
    expect(() => functions.serve(F, () => {})).toThrow(withCode('ERR_CLOSED'))
    expect(() => functions.caller(F)).toThrow(withCode('ERR_CLOSED'))
  }),
)

it(
  'a node serves 4096 functions, and one more throws ERR_TOO_LARGE',
  { tags: ['slow'] },
  staged(async ({ node }) => {
    const [server, client] = [await node(), await node()]
    const all = times(4096, (i) => defineFunction<void, number>(`f${i}`))
    for (const [i, definition] of all.entries()) server.functions.serve(definition, () => i)
    expect(() => server.functions.serve(defineFunction('extra'), () => {})).toThrow(withCode('ERR_TOO_LARGE'))
    expect(await client.functions.caller(defineFunction<void, number>('f4095')).call()).toBe(4095)
    expect(client.discovery.catalog.value.get(server.id)).toMatchObject({ functions: { size: 4096 }, tickets: [] })
  }),
)

it(
  'functions of different versions never meet, nor do a plain and a streaming one',
  staged(async ({ node }) => {
    const { functions } = await node()
    functions.serve(defineFunction('f', {}, { version: 1 }), () => {})
    functions.serve(defineStreamingFunction('f', {}, { version: 2 }), async function* () {})
    await expect(functions.caller(defineFunction('f', {}, { version: 2 })).call()).rejects.toThrow(withCode('ERR_OFFLINE'))
    await functions.caller(defineFunction('f', {}, { version: 1 })).call()
  }),
)

it(
  'creating a caller leaves the other callers alone, and 1000 of one function cause one warning',
  staged(async ({ node }) => {
    const { functions, warnings } = await node()
    const F = defineFunction('f')
    let checks = 0
    functions.serve(F, () => {})
    functions.caller(F, { require: () => ++checks > 0 })
    for (let i = 0; i < 1000; i++) await functions.caller(F).close()
    expect([checks, warnings]).toEqual([1, []])
    times(1001, () => functions.caller(F))
    expect(warnings).toEqual([expect.stringContaining('function f has 1000 open callers')])
  }),
)
