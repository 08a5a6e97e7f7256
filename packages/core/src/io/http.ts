import type { WaitOptions } from '../async/watch.ts'
import type { Duration } from '../time/duration.ts'

/** Asks web services. `systemHttp` of `@mosaik/core/system` is the machine's. */
export interface Http {
  /**
   * One request. Resolves with whatever is answered; rejects with `ERR_UNREACHABLE` when there is no answer in time, when it is a redirect, or when
   * it has more than `maxBytes`.
   */
  get(url: string, options?: HttpOptions): Promise<HttpAnswer>
}

export interface HttpOptions extends WaitOptions {
  /** For the whole answer. Default '10s'. */
  timeout?: Duration
  /** Default 1 MiB. */
  maxBytes?: number
  /** Default false: a redirect is an error. */
  followRedirects?: boolean
}

export interface HttpAnswer {
  /** 200 when all is well. */
  readonly status: number
  readonly body: Uint8Array
  /** Undefined when it is not there. */
  header(name: string): string | undefined
}
