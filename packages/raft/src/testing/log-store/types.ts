import type { LogStore } from '../../storage/types.ts'
import type { PlainLog } from './plain-log.ts'

/** Creates the stores for one test case. If the builder is disposable, the suite disposes of it after the test case. */
export interface LogStoreBuilder extends Partial<AsyncDisposable> {
  /**
   * Returns a store that is not open yet. `place` names the storage location: durable stores with the same `place` must
   * share their data.
   */
  create(place: string): LogStore
  /**
   * Stops a store as a crash of its host would: unacknowledged writes may be lost. Without this method the crash cases are
   * skipped.
   */
  crash?(store: LogStore): void | Promise<void>
}

/** Helpers that a test case uses to open and check stores. */
export interface LogRig {
  /** Opens a new, empty store. The suite closes it. */
  open(): Promise<LogStore>
  /** Closes a durable store, and returns a new one opened on the same data. Returns any other store unchanged. */
  reopen(store: LogStore): Promise<LogStore>
  /** Crashes a store, and returns a new one opened on the same data. Only for cases with `needs: 'crash'`. */
  crash(store: LogStore): Promise<LogStore>
  /**
   * Asserts that the store has the same content as the reference model `plain`, before and after `reopen`. Returns the
   * reopened store, which the test must use from then on.
   */
  check(store: LogStore, plain: PlainLog): Promise<LogStore>
  /** Returns a second, unopened store on the same data. */
  beside(store: LogStore): LogStore
}

export interface LogStoreCase {
  readonly name: string
  /**
   * The feature that a store must support for this test case to run. Otherwise the case is skipped. `succession` means
   * that the store has the methods `succeed` and `ended`.
   */
  readonly needs?: 'crash' | 'durable' | 'succession'
  readonly run: (rig: LogRig) => Promise<void>
}
