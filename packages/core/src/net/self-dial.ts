import { MosaikError } from '../check/error.ts'

const SELF_DIAL = Symbol.for('mosaik.selfDial')

/** Returns the `ERR_UNREACHABLE` error of a dial that has led back to this node, as through a proxy or a published port. */
export function selfDialError(message: string): MosaikError {
  return Object.defineProperty(new MosaikError('ERR_UNREACHABLE', message), SELF_DIAL, { value: true })
}

export function isSelfDial(error: unknown): boolean {
  return MosaikError.is(error) && SELF_DIAL in error
}
