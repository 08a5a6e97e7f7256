import { MosaikError } from '../../check/error.ts'
import { connectionCases } from './connection-cases.ts'
import { gossipCases } from './gossip-cases.ts'
import { openCases } from './open-cases.ts'
import { runCase } from './rig.ts'
import { secretCases } from './secret-cases.ts'
import { streamCases } from './stream-cases.ts'
import type { EndpointBuilder, EndpointCase, EndpointSuiteOptions, SuiteRunner } from './types.ts'

/**
 * The cases of the endpoint suite, which cover every externally observable guarantee of `Endpoint`, `ByteStream` and
 * `Gossip`.
 */
export const endpointCases: readonly EndpointCase[] = [...openCases, ...streamCases, ...connectionCases, ...gossipCases, ...secretCases]

const CASE_LIMIT_MS = 60_000

/**
 * Registers the conformance suite for an implementation of `Endpoint`. `builder` is called once for each case. Throws
 * `ERR_INVALID_OPTION` if `knownFailures` names a case that does not exist.
 *
 * ```ts
 * import { describe, it } from 'vitest'
 * endpointSuite(
 *   'QUIC',
 *   () => ({ clock: systemClock, create: (name, options) => createEndpoint(name, { ...options, listen }) }),
 *   { describe, it },
 * )
 * ```
 */
export function endpointSuite(
  name: string,
  builder: () => EndpointBuilder,
  { describe, it }: SuiteRunner,
  { timeFactor = 1, knownFailures = [] }: EndpointSuiteOptions = {},
): void {
  const probe = builder()
  const supports = { kill: probe.kill !== undefined, secret: probe.supportsSecret === true }
  void probe[Symbol.asyncDispose]?.()
  for (const failure of knownFailures) {
    if (!endpointCases.some((testCase) => testCase.name === failure)) {
      throw new MosaikError('ERR_INVALID_OPTION', `knownFailures lists '${failure}', but the endpoint suite has no case with that name`)
    }
  }
  describe(`endpoint suite: ${name}`, () => {
    for (const testCase of endpointCases) {
      if (knownFailures.includes(testCase.name) || (testCase.needs !== undefined && !supports[testCase.needs])) continue
      it(testCase.name, () => runCase(testCase, builder(), timeFactor), CASE_LIMIT_MS * timeFactor)
    }
  })
}
