/** The reply of a command for which a machine on disk has returned an error. Members do not compare such a machine's replies. */
import { MosaikError } from '@mosaik/core'
import type { LevelHooks } from '../../disk-machine.ts'

const PREFIX = Buffer.from('\xffmosaik: error', 'latin1')
/** Longest text that is kept of an error, in characters. Every checkpoint holds the latest replies. */
const MAX_TEXT = 2_048

export function encodeRejection(error: Error): Uint8Array {
  const fields = ['name', 'message', 'code', 'errcode'].map((name) => {
    const value: unknown = Reflect.get(error, name)
    return [name, typeof value === 'string' ? value.slice(0, MAX_TEXT) : typeof value === 'number' ? value : undefined]
  })
  return Buffer.concat([PREFIX, Buffer.from(JSON.stringify(Object.fromEntries(fields)))])
}

/** Returns the caller's error, if the command at `offset` in a batch of `count` has such a reply. */
export function rejectionIn(reply: Uint8Array, offset: number, count: number, hooks: LevelHooks | undefined): MosaikError | undefined {
  if (!PREFIX.equals(reply.subarray(0, PREFIX.length))) return undefined
  const { message, ...fields } = JSON.parse(new TextDecoder().decode(reply.subarray(PREFIX.length))) as {
    message: string
    code?: unknown
    errcode?: unknown
  }
  const where = count === 1 ? '' : ` (in command ${offset + 1} of ${count}; the others have run too, each on its own)`
  // `ERR_FULL` says that nothing was written, which the other commands of a batch may have.
  const isFull = count === 1 && hooks?.meansFull?.(fields) === true
  return new MosaikError(isFull ? 'ERR_FULL' : 'ERR_HANDLER_FAILED', message + where, { cause: Object.assign(new Error(message), fields) })
}
