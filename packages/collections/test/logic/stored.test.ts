import { expect, it } from 'vitest'
import { z } from 'zod'
import { detached, storedElementOf, storedOf } from '../../src/logic/values/stored.ts'
import { replyCodec, replyText } from '../../src/machine/reply.ts'

const stored = (value) => storedOf(storedElementOf(undefined), value, {})

it('a read keeps no decoded copy of a value that the schema only converts', () => {
  const value = stored({ photo: Buffer.from('png') })
  expect(storedElementOf(z.object({ photo: z.instanceof(Buffer) })).copy(value)).toEqual({ photo: Buffer.from('png') })
  expect(value.reading).toBeUndefined()
})

it('all reads agree on a default that differs each time, also those of a detached copy', () => {
  let next = 0
  const { copy } = storedElementOf(z.array(z.object({ id: z.number().default(() => next++) })))
  const value = stored([{}])
  expect([copy(value), copy(value), copy(detached(value))]).toEqual([[{ id: 0 }], [{ id: 0 }], [{ id: 0 }]])
})

it('a reply with a stored value has the same bytes by the shortcut as by the codec', () => {
  const element = storedElementOf(undefined)
  const reply = { result: storedOf(element, { name: 'Müller', tags: [1.5, new Uint8Array([255])] }, {}) }
  const text = Buffer.from(replyCodec(element).encode(reply)).toString('latin1')
  expect([replyText(reply, text.length), replyText(reply, text.length - 1)]).toEqual([text, undefined])
})
