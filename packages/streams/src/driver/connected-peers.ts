import { type Clock, createWatch, type Logger, MosaikError, type WaitOptions, type Watch, type WatchSource } from '@mosaik/core'
import { explained, leavable, waitNames, warnUnknownOptions } from '@mosaik/core/internal'
import { type Condition, conditionWaitNames, type Countable, describeProgress, isMet, resolveCondition } from '@mosaik/discovery/internal'
import type { PeerCondition, When } from '../types.ts'

export interface ConnectedPeersOptions {
  /** How messages refer to the producer or consumer, for example `producer of ticks`. */
  readonly what: string
  readonly onlineWhen: Condition
  readonly clock: Clock
  readonly logger: Logger
  readonly channels: () => Iterable<Countable>
  /** Returns true while the end must be offline, whatever `onlineWhen` says. */
  readonly isRefused?: () => boolean
}

/**
 * Evaluates conditions such as `onlineWhen` over the peers that are connected to a producer or consumer. There is no
 * background task: the producer or consumer calls `update` when a peer changes, and pending waits are checked then.
 */
export class ConnectedPeers {
  readonly when: When
  readonly #options: ConnectedPeersOptions
  readonly #changes: WatchSource<number> = createWatch(0)
  readonly #online: WatchSource<boolean>
  #onlineSince: number | undefined
  #leaving = false

  constructor(options: ConnectedPeersOptions) {
    this.#options = options
    this.#online = createWatch(false)
    const { onlineWhen, logger } = options
    const online = (is: boolean, wait: WaitOptions | undefined): Promise<void> => {
      warnUnknownOptions(logger, waitNames, wait)
      const state = is ? 'to be online' : 'to be offline'
      return this.#explained(
        state,
        onlineWhen,
        this.#online.until((now) => now === is, wait),
        wait?.signal,
      )
    }
    this.when = {
      online: (wait) => online(true, wait),
      offline: (wait) => online(false, wait),
      subscribed: (given) => this.#until(true, given),
      unsubscribed: ({ signal } = {}) => this.#until(false, signal === undefined ? {} : { signal }),
      unmet: (given) => this.#until(false, given),
    }
    this.update()
  }

  get isOnline(): boolean {
    return this.#online.value
  }

  get uptime(): number | undefined {
    return this.#onlineSince === undefined ? undefined : this.#options.clock.monotonic() - this.#onlineSince
  }

  condition(condition: PeerCondition): Watch<boolean> {
    return new ConditionWatch(this.#changes, this.#test(condition))
  }

  /**
   * Re-evaluates `onlineWhen` and all other conditions on the connected peers. Called after a subscription (channel)
   * was added or removed, or after the catalog entry of a subscription's peer changed.
   */
  update(): void {
    const online = !this.#leaving && this.#options.isRefused?.() !== true && this.#isMet(this.#options.onlineWhen)
    if (online !== this.#online.value) this.#onlineSince = online ? this.#options.clock.monotonic() : undefined
    this.#online.set(online)
    this.#changes.set(this.#changes.value + 1)
  }

  /** Marks the producer or consumer as permanently offline, even if peers are still connected. */
  leave(): void {
    this.#leaving = true
    this.update()
  }

  /**
   * Marks the producer or consumer as offline, which resolves pending `when.offline` calls. Rejects all other pending
   * waits with `ERR_CLOSED`.
   */
  close(): void {
    this.leave()
    const reason = new MosaikError('ERR_CLOSED', `the ${this.#options.what} was closed before the awaited condition was met`)
    this.#online.close(reason)
    this.#changes.close(reason)
  }

  async #until(met: boolean, { signal, ...condition }: PeerCondition & WaitOptions = {}): Promise<void> {
    warnUnknownOptions(this.#options.logger, conditionWaitNames, condition)
    const resolved = resolveCondition('condition', condition, 1)
    const wait = this.#changes.until(() => this.#isMet(resolved) === met, signal === undefined ? {} : { signal })
    await this.#explained(met ? 'to be subscribed' : 'to lose its peers', resolved, wait, signal)
  }

  async #explained(state: string, condition: Condition, wait: Promise<unknown>, signal: AbortSignal | undefined): Promise<void> {
    const { what, channels } = this.#options
    await explained(wait, signal, () => `waited for the ${what} ${state}; ${describeProgress(condition, channels())}`)
  }

  #test(condition: PeerCondition): () => boolean {
    const resolved = resolveCondition('condition', condition, 1)
    return () => this.#isMet(resolved)
  }

  #isMet(condition: Condition): boolean {
    const { channels, logger, what } = this.#options
    return isMet(condition, channels(), (error) =>
      logger.warn('the `where` function of a peer condition of the %s threw, so that peer is not counted: %o', what, error),
    )
  }
}

/**
 * Exposes a condition on the connected peers as a `Watch<boolean>`. It caches nothing: each read of `value` evaluates
 * the condition again. It listens for changes of the peers only while a caller waits in `changed` or `until`.
 */
class ConditionWatch implements Watch<boolean> {
  readonly #source: Watch<number>
  readonly #test: () => boolean

  constructor(source: Watch<number>, test: () => boolean) {
    this.#source = source
    this.#test = test
  }

  get value(): boolean {
    return this.#test()
  }

  async changed(options?: WaitOptions): Promise<boolean> {
    const before = this.#test()
    await this.#source.until(() => this.#test() !== before, options)
    return !before
  }

  async until(predicate: (value: boolean) => boolean, options?: WaitOptions): Promise<boolean> {
    let held = false
    await this.#source.until(() => predicate((held = this.#test())), options)
    return held
  }

  [Symbol.asyncIterator](): AsyncGenerator<boolean, void, undefined> {
    return leavable((left) => this.#iterate(left))
  }

  async *#iterate(signal: AbortSignal): AsyncGenerator<boolean, void, undefined> {
    let last: boolean | undefined
    try {
      for (;;) {
        last = await this.until((now) => now !== last, { signal })
        yield last
      }
    } catch (error) {
      if (!MosaikError.is(error, 'ERR_CLOSED')) throw error
    }
  }
}
