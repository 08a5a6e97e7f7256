import { logOnly } from '@mosaik/core/internal'
import type { FileWork, LevelHooks } from '../../disk-machine.ts'
import type { DriverContext } from '../context.ts'

const NO_SUM = 'this member cannot add up the pages of its file, so no check finds a flipped bit there yet. It tries again later: %s'
/** Time after which a member tries again to add up its pages, ms. */
const RETRY_MS = 600_000

/** A member on a simulated disk runs in virtual time. */
export function fileWork({ env }: DriverContext, signal: AbortSignal): FileWork {
  return { signal, mustBlock: env.store.location?.disk.realDirectory !== undefined }
}

/** Does the work on a whole file that a level needs once: its conversion, and its first page sum. */
export class Conversion {
  /** Says why the member waits, while it converts. */
  whyBusy: string | undefined
  readonly #context: DriverContext
  /** Monotonic time before which no page sum begins. It is infinite while one runs. */
  #sumAt = 0

  constructor(context: DriverContext) {
    this.#context = context
  }

  /** See `LevelHooks.convert`. */
  async convert(what: Parameters<NonNullable<LevelHooks['convert']>>[0], signal: AbortSignal): Promise<void> {
    const { machine, logger } = this.#context.env
    try {
      const converting = machine.levelHooks?.convert?.(what, fileWork(this.#context, signal))
      if (converting === undefined) return
      const { converts, unconverted } = (machine.levelHooks as Required<LevelHooks>).advice
      logger.info(converts)
      this.whyBusy = converts
      const obstacle = await converting.finally(() => (this.whyBusy = undefined))
      if (obstacle !== undefined) logger.warn(unconverted, obstacle)
    } catch (cause) {
      signal.throwIfAborted()
      throw machine.failure('converting its file', cause)
    }
  }

  /** Must be called only while the machine is open. */
  tick(now: number, signal: AbortSignal): void {
    const { machine, logger } = this.#context.env
    const summing = now < this.#sumAt ? undefined : machine.levelHooks?.addPageSum?.(fileWork(this.#context, signal))
    if (summing === undefined) return
    this.#sumAt = Infinity
    const onSummed = (): void => {
      this.#sumAt = 0
      this.#context.wake()
    }
    const onFailed = (error: unknown): void => {
      this.#sumAt = signal.aborted ? 0 : now + RETRY_MS
      if (!signal.aborted) logger.warn(NO_SUM, logOnly(error))
    }
    summing.then(onSummed, onFailed)
  }
}
