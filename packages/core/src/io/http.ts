import type { WaitOptions } from '../async/watch.ts'
import type { Duration } from '../time/duration.ts'

/** A minimal HTTP client. `systemHttp` in `@mosaik/core/system` is the real implementation. */
export interface Http {
  /**
   * Sends a GET request and resolves with the response, even one with an error status. Rejects with `ERR_UNREACHABLE`
   * if no response arrives in time, if the body exceeds `maxBytes`, or if the response is a redirect and
   * `followRedirects` is not set.
   */
  get(url: string, options?: HttpOptions): Promise<HttpAnswer>
}

/** Options of `Http.get`. */
export interface HttpOptions extends WaitOptions {
  /** Time limit for the whole response, including its body. Default '10s'. */
  timeout?: Duration
  /** Maximum size of the body in bytes. Default 1 MiB. */
  maxBytes?: number
  /** Whether to follow redirects. Default false: a redirect is an error. */
  followRedirects?: boolean
}

/** An HTTP response with its complete body. */
export interface HttpAnswer {
  /** HTTP status code, such as 200. */
  readonly status: number
  readonly body: Uint8Array
  /** Returns the value of a response header, or undefined if it is absent. */
  header(name: string): string | undefined
}
