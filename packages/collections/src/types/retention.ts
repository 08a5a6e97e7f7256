import type { Duration } from '@mosaik/core'

export type { Retention } from '@mosaik/core/internal'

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
