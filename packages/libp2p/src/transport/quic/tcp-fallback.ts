import { MosaikError } from '@mosaik/core'
import { reasonOfError } from '@mosaik/core/internal'
import type { ResolvedOptions } from '../../options.ts'
import { loadNative } from './native.ts'

/**
 * Calls `start`. If QUIC's binary does not load, or the system refuses its socket, the node starts without its QUIC
 * addresses and logs a warning. That needs a TCP address in `listen`. A port in use or a foreign address remains an error.
 */
export async function withTcpFallback<T>(options: ResolvedOptions, start: (options: ResolvedOptions) => Promise<T>): Promise<T> {
  const listen = options.listen.filter((address) => !address.includes('/quic-v1'))
  if (listen.length === options.listen.length || !listen.some((address) => address.includes('/tcp/'))) return start(options)
  try {
    loadNative()
    return await start(options)
  } catch (error) {
    if (!isQuicUnusable(error)) throw error
    const started = await start({ ...options, listen })
    options.logger.warn('listening without QUIC: %s', error.message)
    return started
  }
}

function isQuicUnusable(error: unknown): error is MosaikError {
  return MosaikError.is(error, 'ERR_QUIC_UNAVAILABLE') || reasonOfError(error) === 'no-quic-socket'
}
