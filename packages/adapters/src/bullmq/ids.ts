// Ids for jobs, writes, workers and sessions.
import type { Prng } from '@mosaik/core'

/** Returns a function whose results no other call returns, on any node. */
export function idSource(prng: Prng): () => string {
  const prefix = prng.bytes(6).toBase64({ alphabet: 'base64url' })
  let last = 0
  return () => prefix + (++last).toString(36)
}
