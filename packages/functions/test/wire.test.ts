import { readFileSync } from 'node:fs'
import { MosaikError, uniqueId } from '@mosaik/core'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { affinityHash } from '../src/logic/choice.ts'
import { encodeFunctionFrame, type FunctionFrame, FunctionFrameDecoder } from '../src/wire/frames.ts'
import { FunctionCloseReasons, FUNCTIONS_PROTOCOL, INVALID_INPUT } from '../src/wire/protocol.ts'
import { decodeMetadata, encodeMetadata } from '../src/wire/values.ts'

const [call, u16, id, value] = [
  fc.integer({ min: 0, max: 2 ** 48 - 1 }),
  fc.nat(0xffff),
  fc.string({ maxLength: 1 }).map(uniqueId),
  fc.uint8Array(),
]
const plain = { noNullPrototype: true }
const frames = fc.oneof(
  fc.record({ type: fc.constant('call'), call, id, remaining: fc.nat(86_400_000), metadata: value, value }, plain),
  fc.record({ type: fc.constantFrom('result', 'error', 'item', 'end'), call, load: u16, value }, plain),
  fc.record({ type: fc.constantFrom('refusal', 'failure'), call, code: u16, text: fc.string({ unit: 'grapheme' }) }, plain),
  fc.record({ type: fc.constantFrom('cancel', 'goodbye'), call }, plain),
  fc.record({ type: fc.constant('credit'), call, items: u16, bytes: fc.nat() }, plain),
  fc.record({ type: fc.constant('want'), id }, plain),
  fc.record({ type: fc.constant('room'), id, free: u16 }, plain),
  fc.record({ type: fc.constant('entry'), isHidden: fc.boolean(), signed: value }, plain),
  fc.constant({ type: 'welcome' }),
) as fc.Arbitrary<FunctionFrame>
const encoded = (frame: FunctionFrame): Uint8Array => new Uint8Array(encodeFunctionFrame(frame))

it('every frame decodes to what was encoded', async () => {
  const property = fc.property(frames, (frame) => {
    expect(new FunctionFrameDecoder().decode(encoded(frame))).toEqual(frame)
  })
  await fc.assert(property, { numRuns: 1000 })
})

it('all metadata decodes to what was encoded', async () => {
  const property = fc.property(fc.dictionary(fc.oneof(fc.string(), fc.constant('__proto__')), fc.string()), (fields) => {
    expect(Object.entries(decodeMetadata(encodeMetadata(fields)))).toEqual(Object.entries(fields))
  })
  await fc.assert(property)
})

it('the decoders throw only their own errors for damaged or random bytes', async () => {
  const damaged = fc.tuple(frames, fc.nat(), fc.nat(255), fc.nat(60)).map(([frame, at, byte, length]) => {
    const bytes = encoded(frame)
    return bytes.with(at % bytes.length, byte).subarray(0, length)
  })
  const decoder = new FunctionFrameDecoder()
  const survives = (bytes: Uint8Array): boolean =>
    [() => decoder.decode(bytes), () => decodeMetadata(bytes)].every((decode) => {
      try {
        decode()
        return true
      } catch (error) {
        return MosaikError.is(error)
      }
    })
  await fc.assert(fc.property(fc.oneof(damaged, value), survives), { numRuns: 3000 })
})

it('the page of functions shows the bytes, ids and codes of the code', () => {
  const page = readFileSync(new URL('../../../docs/protocol/functions.md', import.meta.url), 'utf8')
  const dense = page.replaceAll(' ', '').replace('aa…aa(32)', 'aa'.repeat(32))
  const examples: FunctionFrame[] = [
    {
      type: 'call',
      call: 1,
      id: uniqueId('aa'.repeat(32)),
      remaining: 30_000,
      metadata: encodeMetadata({ k: 'v' }),
      value: Uint8Array.of(0x15),
    },
    { type: 'result', call: 1, load: 2, value: Uint8Array.of(0x18, 0x2a) },
  ]
  for (const frame of examples) expect(dense).toContain(`\n${Buffer.from(encoded(frame)).toString('hex')}\n`)
  expect(page).toContain(`\`${FUNCTIONS_PROTOCOL}\``)
  expect(page).toContain(`hash(\`cart\`) is \`${affinityHash('cart').toString(16)}\``)
  for (const { code, name } of [...Object.values(FunctionCloseReasons), INVALID_INPUT]) expect(page).toContain(`| ${code} | ${name} |`)
})
