import { MosaikError } from '@mosaik/core'
import { check, deadline, onStopSignal } from '@mosaik/core/internal'
import type { OpenLayers } from './layers.ts'
import { MAX_CLOSE_TIMEOUT } from './options.ts'
import { CLOSE_RESERVE_MS } from './shutdown.ts'
import type { BaseNode, CloseOnSignalOptions } from './types.ts'

const DEFAULT_TIMEOUT_MS = 10_000

/**
 * Closes a network when the process is asked to stop. Disposing this object stops listening for the signals.
 */
export class SignalCloser {
  isDraining = false
  /** True if the process will exit once the network has closed. */
  willExit = false
  readonly #drain: CloseOnSignalOptions['drain']
  readonly #timeout: number
  #unregister: (() => void) | undefined

  /** Throws `ERR_INVALID_OPTION` if the options are invalid. */
  constructor(options: true | CloseOnSignalOptions) {
    const { drain, timeout } = options === true ? ({} as CloseOnSignalOptions) : check.options('closeOnSignal', options)
    this.#drain = check.callback('closeOnSignal.drain', drain)
    this.#timeout = check.duration('closeOnSignal.timeout', timeout ?? DEFAULT_TIMEOUT_MS, { max: MAX_CLOSE_TIMEOUT })
  }

  watch(network: BaseNode & OpenLayers): void {
    const { clock, logger } = network.discovery.endpoint
    const timeout = this.#timeout
    const late = (): Error =>
      new MosaikError('ERR_TIMEOUT', `closeOnSignal.drain took longer than ${timeout} ms; raise closeOnSignal.timeout`)
    const close = async (willExit: boolean): Promise<void> => {
      this.isDraining = true
      this.willExit = willExit
      const beganAt = clock.monotonic()
      void network.functions?.drain?.()
      network.collections?.windDown?.(timeout)
      try {
        await deadline(clock, timeout, () => Promise.try(() => this.#drain?.()), late)
      } catch (error) {
        logger.error('closeOnSignal.drain has failed, and the network closes now: %o', error)
        throw error
      } finally {
        // Even after a `drain` that has used up the time, the node hands back its jobs and leaves its groups.
        const left = timeout - (clock.monotonic() - beganAt)
        await network.close({ timeout: Math.max(left, Math.min(timeout, CLOSE_RESERVE_MS)) })
      }
    }
    this.#unregister = onStopSignal(close, (event) =>
      logger.warn(
        "the network has closed, but the process still runs: the exit is left to its own listener for '%s'; call process.exit() there, or move its work to closeOnSignal.drain",
        event,
      ),
    )
  }

  [Symbol.dispose](): void {
    this.#unregister?.()
  }
}
