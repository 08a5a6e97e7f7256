import type { ResolvedOptions } from '../options.ts'
import { loadNative } from './native.ts'

/**
 * Removes the QUIC addresses from `listen`, with a warning, when QUIC's binary is missing and a TCP address remains. Without a TCP address the
 * options are unchanged, and the endpoint fails to start with `ERR_QUIC_UNAVAILABLE`.
 */
export function withoutUnavailableQuic(options: ResolvedOptions): ResolvedOptions {
  const listen = options.listen.filter((address) => !address.includes('/quic-v1'))
  if (listen.length === options.listen.length || !listen.some((address) => address.includes('/tcp/'))) return options
  try {
    loadNative()
    return options
  } catch (error) {
    options.logger.warn('listening without QUIC: %s', (error as Error).message)
    return { ...options, listen }
  }
}
