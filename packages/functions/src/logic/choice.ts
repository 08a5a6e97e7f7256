/** A handler loses a comparison only if its cost is this many times the other's. Similar handlers thus share the calls. */
const TOLERANCE = 1.5
/** Time in ms that is added to both response times in a comparison, so that tiny differences do not count. */
const NOISE_MS = 0.25
/** Weight of a new sample in the smoothed response time. */
const WEIGHT = 0.3
/** Factor by which the cost of an idle handler shrinks each time it loses. A handler that has recovered is thus found. */
const FADING = 0.98
/** Difference between two handlers' failure rates up to which both count as equally healthy. */
const FAILURE_NOISE = 0.05
/** Extra cost of a handler that fails every call, as a multiple of its cost. */
const FAILURE_COST = 2

/** What a caller knows about the speed and the load of one handler. */
export class HandlerLoad {
  /** Number of this caller's calls that are at the handler, or on their way to it. */
  inflight = 0
  /** Number of calls of other callers that the handler was running at its last reply. */
  #others = 0
  /** Smoothed response time in ms. */
  #responseMs: number | undefined
  /** Smoothed share of the calls that have failed, from 0 to 1. */
  #failureRate = 0
  #fade = 1
  /** Whether the handler was chosen only because its cost had faded. The next sample then replaces the old ones. */
  #isProbed = false

  /** Records a reply that took `ms`. `load` is the number of calls that the handler was running besides that one. */
  replied(ms: number, load: number): void {
    this.#failureRate *= 1 - WEIGHT
    this.#sample(ms, load)
  }

  /** Records a call that the handler has failed after `ms`. An error of the function's definition is a reply instead. */
  failed(ms: number): void {
    this.#failureRate += WEIGHT * (1 - this.#failureRate)
    this.unanswered(ms)
  }

  #sample(ms: number, load: number): void {
    const before = this.#isProbed ? ms : (this.#responseMs ?? ms)
    this.#responseMs = before + WEIGHT * (ms - before)
    this.#others = Math.max(0, load - this.inflight)
    this.#isProbed = false
  }

  /** Records a call that ended without a result after `ms`. That can only make the handler look slower. */
  unanswered(ms: number): void {
    if (ms > (this.#responseMs ?? 0)) this.#sample(ms, this.#others + this.inflight)
  }

  /** Compares this handler with another, and returns true if this one should get the next call. It wins a tie. */
  beats(other: HandlerLoad): boolean {
    const wins = this.#cost(other) <= TOLERANCE * other.#cost(this)
    const winner = wins ? this : other
    const loser = wins ? other : this
    if (loser.inflight === 0 || loser.#failureRate - winner.#failureRate > FAILURE_NOISE) loser.#fade *= FADING
    winner.#isProbed ||= winner.#fade < 0.5
    winner.#fade = 1
    return wins
  }

  /** A handler that fails at once looks idle under any load, so it never counts as faster than a healthier rival. */
  #cost(rival: HandlerLoad): number {
    const excess = this.#failureRate - rival.#failureRate
    const ms = this.#expectedMs(rival)
    return this.#fade * (excess > FAILURE_NOISE ? Math.max(ms, rival.#expectedMs(this)) * (1 + FAILURE_COST * excess) : ms)
  }

  /** A handler that has not replied yet is assumed to be as fast as its rival. */
  #expectedMs(rival: HandlerLoad): number {
    return ((this.#responseMs ?? rival.#responseMs ?? 0) + NOISE_MS) * (this.inflight + this.#others + 1)
  }
}

/** Picks two different candidates with the 32 bits of `random`, and returns the better one. */
export function betterOfTwo<T extends { readonly load: HandlerLoad }>(candidates: readonly T[], random: number): T | undefined {
  const { length } = candidates
  if (length < 2) return candidates[0]
  const at = (random >>> 16) % length
  const first = candidates[at] as T
  const second = candidates[(at + 1 + ((random & 0xffff) % (length - 1))) % length] as T
  return first.load.beats(second.load) ? first : second
}

/** Hashes a key or a peer id to 32 bits. All callers must compute the same value, so it is part of the protocol. */
export function affinityHash(text: string): number {
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return mix(hash)
}

/** Returns the candidate that owns a key, by rendezvous hashing. Each candidate's `hash` is that of its peer id. */
export function ownerOfKey<T extends { readonly peerId: string; readonly hash: number }>(
  candidates: readonly T[],
  keyHash: number,
): T | undefined {
  let owner: T | undefined
  let highest = -1
  for (const candidate of candidates) {
    const score = mix(keyHash ^ candidate.hash)
    if (score < highest || (score === highest && candidate.peerId < (owner as T).peerId)) continue
    owner = candidate
    highest = score
  }
  return owner
}

/** The 32-bit finalizer of MurmurHash3. */
function mix(value: number): number {
  const a = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  const b = Math.imul(a ^ (a >>> 13), 0xc2b2ae35)
  return (b ^ (b >>> 16)) >>> 0
}
