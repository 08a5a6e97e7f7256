import type { Clock, Logger } from '@mosaik/core'
import type { LogStore, Opened, OpenOptions } from '../storage/types.ts'

/** How long a member that ends waits for its store to finish opening and to close. */
const CLOSE_MS = 3_000

/** One member's use of a store. A store that hangs does not keep the member from ending, and one that opens too late is closed then. */
export class StoreLease {
  readonly #store: LogStore
  readonly #clock: Clock
  readonly #logger: Logger
  /** Whether `open` succeeded. A store that refused to open may be in use by another group, and must not be closed. */
  #isOpen = Promise.resolve(false)

  constructor({ store, clock, logger }: { readonly store: LogStore; readonly clock: Clock; readonly logger: Logger }) {
    this.#store = store
    this.#clock = clock
    this.#logger = logger
  }

  open(options: OpenOptions): Promise<Opened> {
    const opening = Promise.try(() => this.#store.open(options))
    this.#isOpen = opening.then(
      () => true,
      () => false,
    )
    return opening
  }

  /** Never rejects. */
  async close(): Promise<void> {
    const closed = this.#isOpen
      .then((isOpen) => (isOpen ? this.#store.close() : undefined))
      .catch((cause: unknown) => this.#logger.warn('closing the store failed: %o', cause))
    const late = Promise.withResolvers<void>()
    const cancel = this.#clock.after(CLOSE_MS, () => {
      this.#logger.warn('the store has not responded for %d ms, and stays locked until it does; check its disk', CLOSE_MS)
      late.resolve()
    })
    await Promise.race([closed, late.promise])
    cancel()
  }
}
