import type { SecretKey } from '../../id/types.ts'
import type { Endpoint } from '../../net/endpoint.ts'
import type { NetworkSecret } from '../../net/network-secret.ts'
import type { Clock } from '../../time/clock.ts'

/**
 * The two test-runner functions that a suite needs. Vitest's `describe` and `it` work as they are. `node:test` needs a
 * wrapper that passes the timeout as an option.
 */
export interface SuiteRunner {
  describe(name: string, body: () => void): unknown
  it(name: string, body: () => Promise<void>, timeoutMs?: number): unknown
}

/** Options that the suite passes to `EndpointBuilder.create`. */
export interface SuiteEndpointOptions {
  /** The endpoint's secret key. Default: a new random key. */
  readonly secretKey?: SecretKey
  /** The secret of the network. It is only passed to a builder that sets `supportsSecret`. */
  readonly secret?: NetworkSecret
}

/** Creates the endpoints for one test case. If the builder is disposable, the suite disposes of it after the case. */
export interface EndpointBuilder extends Partial<AsyncDisposable> {
  /** The clock that the endpoints use. */
  readonly clock: Clock
  /** Starts an endpoint that listens on loopback only. The suite closes it. */
  create(networkName: string, options: SuiteEndpointOptions): Promise<Endpoint>
  /** True if `create` supports `secret`. Otherwise the cases for that option are skipped. */
  readonly supportsSecret?: boolean
  /**
   * Wraps the execution of a test case. A simulation uses this to advance virtual time while the case runs. Default:
   * calls `program` directly.
   */
  run?(program: () => Promise<void>): Promise<void>
  /**
   * Kills an endpoint like `SIGKILL`, without notifying its peers. Without this method, the cases about crashes are
   * skipped.
   */
  kill?(endpoint: Endpoint): void | Promise<void>
}

/** Options of `endpointSuite`. */
export interface EndpointSuiteOptions {
  /** Multiplier for all timeouts. Default 1. */
  readonly timeFactor?: number
  /**
   * Names of cases to skip because the implementation is known to fail them. An unknown name throws
   * `ERR_INVALID_OPTION`.
   */
  readonly knownFailures?: readonly string[]
}

/** The helpers that each test case receives. */
export interface Rig {
  readonly clock: Clock
  /** Starts an endpoint in this case's network, or in the one named by `network`. */
  create(options?: SuiteEndpointOptions & { readonly network?: string }): Promise<Endpoint>
  /**
   * Awaits `promise`, but rejects after `ms` milliseconds (default 5 s). `what` describes the awaited event in the
   * error.
   */
  wait<T>(promise: Promise<T>, what: string, ms?: number): Promise<T>
  /** Waits for `ms` milliseconds, so that a case can assert that something does not happen. */
  quiet(ms: number): Promise<void>
  /** Kills an endpoint. Available only to cases that declare `needs: 'kill'`. */
  kill(endpoint: Endpoint): Promise<void>
}

/** One test case of the endpoint suite. */
export interface EndpointCase {
  readonly name: string
  readonly needs?: 'kill' | 'secret'
  readonly run: (rig: Rig) => Promise<void>
}
