import { MosaikError } from '@mosaik/core'
import type { ErrorCode } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { attachInput } from '../../src/host/handle.ts'

const codes: readonly ErrorCode[] = ['ERR_OFFLINE', 'ERR_UNKNOWN', 'ERR_SUPERSEDED', 'ERR_CLOSED', 'ERR_TOO_LARGE', 'ERR_GROUP_FAILED']

describe('an error of a write', () => {
  it.each(codes)('%s carries the input, with the same code and message', (code) => {
    const cause = new Error('deep down')
    const error = attachInput(new MosaikError(code, 'why', { cause, commands: [{ method: 'insert', args: ['a', 1] }] }), ['a', 1])
    expect(error).toMatchObject({ code, message: 'why', datum: ['a', 1], value: ['a', 1], cause })
    expect('commands' in (error as object)).toBe(false)
  })

  it('carries no input if the write had none', () => {
    expect('datum' in (attachInput(new MosaikError('ERR_CLOSED', 'why'), undefined) as object)).toBe(false)
  })

  it('is unchanged if it is not a MosaikError, such as the reason of a signal', () => {
    const reason = new Error('enough')
    expect(attachInput(reason, 1)).toBe(reason)
  })
})
