import { MosaikError } from '../check/error.ts'
import { reasonOfError, withReason } from '../check/error-reason.ts'

/** Returns the `ERR_UNREACHABLE` error of a dial that has led back to this node, as through a proxy or a published port. */
export function selfDialError(message: string): MosaikError {
  return withReason(new MosaikError('ERR_UNREACHABLE', message), 'self-dial')
}

export function isSelfDial(error: unknown): boolean {
  return reasonOfError(error) === 'self-dial'
}
