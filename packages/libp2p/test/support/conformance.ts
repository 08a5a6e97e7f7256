import { silentLogger } from '@mosaik/core'
import { systemClock } from '@mosaik/core/system'
import { type EndpointBuilder, endpointSuite } from '@mosaik/core/testing'
import { describe, it } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { createEndpoint, type EndpointOptions } from '../../src/index.ts'

interface Exceptions {
  /** Cases that the transport does not pass. They are left out. */
  readonly knownFailures?: readonly string[]
  /** Cases that must not run concurrently with others. */
  readonly alone?: readonly string[]
}

/** Registers the endpoint suite for one transport. Its cases run concurrently, since each has its own endpoints and mostly waits. */
export function conformance(name: string, options: () => EndpointOptions, exceptions: Exceptions = {}): void {
  const create: EndpointBuilder['create'] = (network, suite) => createEndpoint(network, { logger: silentLogger, ...options(), ...suite })
  conformanceOf(name, () => ({ clock: systemClock, supportsSecret: true, create }), exceptions)
}

/** Like `conformance`, for endpoints that need more than options. */
export function conformanceOf(name: string, builder: () => EndpointBuilder, { knownFailures = [], alone = [] }: Exceptions): void {
  endpointSuite(
    name,
    builder,
    { describe, it: (title, body, timeout) => (alone.includes(title) ? it : it.concurrent)(title, body, timeout) },
    { timeFactor: TIME_FACTOR, knownFailures },
  )
}
