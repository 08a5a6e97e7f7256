// Ids for jobs, writes, workers and sessions.
import type { Prng } from '@mosaik/core'

/** Returns a function whose results no other call returns, on any node. */
export function idSource(prng: Prng): () => string {
  const prefix = Buffer.from(prng.bytes(6)).toString('base64url')
  let last = 0
  return () => prefix + (++last).toString(36)
}
