import { AsyncLocalStorage } from 'node:async_hooks'

/** The credit with which a node starts, and the most that it can save, in bytes. */
const MAX_CREDIT_BYTES = 1024 * 1024

/**
 * Lets the handlers of jobs write at the memory limit, so that a backlog can drain. Their writes spend a *credit*, and each job that
 * they complete earns its size back. Handlers therefore add at most `MAX_CREDIT_BYTES` and one write more than their jobs held.
 */
export class JobCredit {
  /** Has a value in the handlers that have started at the limit. Other handlers do not pay for a context. */
  readonly #inHandler = new AsyncLocalStorage<true>()
  /** The `args` of the writes that have been paid for. A write is checked again when it is sent, outside its handler's context. */
  readonly #paid = new WeakSet<object>()
  #bytes = MAX_CREDIT_BYTES

  /** Calls a handler whose writes may spend the credit. */
  run<R>(handler: () => R): R {
    return this.#inHandler.run(true, handler)
  }

  earn(bytes: number): void {
    this.#bytes = Math.min(MAX_CREDIT_BYTES, this.#bytes + bytes)
  }

  /** Lets the write with these arguments pass without paying. */
  waive(args: object): void {
    this.#paid.add(args)
  }

  hasPaid(args: object): boolean {
    return this.#paid.has(args)
  }

  /** Returns whether the credit pays for the write with these arguments, or has already. */
  pays(args: object, size: () => number): boolean {
    if (this.#paid.has(args)) return true
    if (this.#inHandler.getStore() === undefined || this.#bytes <= 0) return false
    this.#bytes -= size()
    this.#paid.add(args)
    return true
  }
}
