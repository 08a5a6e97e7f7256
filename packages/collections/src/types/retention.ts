import type { Duration } from '@mosaik/core'

/**
 * Limits on what a collection keeps. The oldest entries are removed while any limit is exceeded. An omitted limit keeps
 * its default, and `Infinity` lifts it. The limits are not part of the collection's id: those of the node that wrote
 * last apply.
 */
export interface Retention {
  /** Maximum number of entries. */
  entries?: number
  /** Maximum total size of the encoded values, in bytes. */
  bytes?: number
  /**
   * Time after which an entry is removed.
   *
   * @example
   * ```ts
   * const Orders = defineTopic<string>('orders', undefined, { retention: { age: '7d' } })
   * ```
   */
  age?: Duration
}

/** A loop that runs a handler until the loop or its collection is closed. */
export interface WorkLoop extends AsyncDisposable {
  /**
   * Stops taking new work, and waits for the handlers that are running. After `timeout` (default 4 s) their signals
   * abort, and their work is handed back. Idempotent.
   *
   * @example
   * ```ts
   * const mails = network.database('shop').writer(defineWorkQueue<{ to: string }>('mails'))
   * const worker = mails.work(({ data }) => console.log('sending to', data.to))
   * await worker.close({ timeout: '30s' })
   * ```
   */
  close(options?: { timeout?: Duration }): Promise<void>
}
