/** The record of a simulation: a hash of all events, and the latest events as text for debugging a failed seed. */
export interface Trace {
  /** Hash of all events so far, as 16 hex digits. The same seed and the same program produce the same hash. */
  readonly hash: string
  /** Number of events hashed so far. */
  readonly events: number
  /**
   * Returns the latest `traceLines` lines, oldest first. Each has the time, kind, sender → receiver, size in bytes and
   * digest.
   */
  lines(): string[]
}

/** One line of the trace: a delivered packet, or an action of the test such as a crash. */
export interface TraceLine {
  /** Virtual time in microseconds since the simulation started. */
  readonly time: number
  readonly kind: string
  readonly from: string
  readonly to: string
  readonly size: number
  readonly digest: number
}

const PRIME = 0x01000193
const SECOND_PRIME = 0x85ebca6b

/** Returns the 32-bit FNV-1a hash. It detects accidental differences and is not cryptographically secure. */
export function digestBytes(bytes: Uint8Array, offset = 0x811c9dc5): number {
  let hash = offset
  for (let i = 0; i < bytes.length; i++) hash = Math.imul(hash ^ (bytes[i] as number), PRIME)
  return hash >>> 0
}

export class RunningTrace implements Trace {
  events = 0
  #low = 0x811c9dc5
  #high = 0x9e3779b9
  readonly #lines: TraceLine[] = []
  #next = 0
  readonly #limit: number

  constructor(limit: number) {
    this.#limit = limit
  }

  get hash(): string {
    return (this.#high >>> 0).toString(16).padStart(8, '0') + (this.#low >>> 0).toString(16).padStart(8, '0')
  }

  /** Adds an event to the trace's hash only, without a line of text. */
  fold(time: number, kind: string, owner: number): void {
    this.events += 1
    this.#mix(time)
    this.#mix(time / 0x1_0000_0000)
    this.#mixText(kind)
    this.#mix(owner)
  }

  /** Adds an event to the trace's hash, and to the recent lines that `lines()` returns. */
  note(line: TraceLine): void {
    this.events += 1
    this.#mix(line.time)
    this.#mix(line.time / 0x1_0000_0000)
    this.#mix(line.size)
    this.#mix(line.digest)
    this.#mixText(line.kind)
    this.#mixText(line.from)
    this.#mixText(line.to)
    if (this.#limit === 0) return
    this.#lines[this.#next] = line
    this.#next = (this.#next + 1) % this.#limit
  }

  lines(): string[] {
    return [...this.#lines.slice(this.#next), ...this.#lines.slice(0, this.#next)].map(
      ({ time, kind, from, to, size, digest }) => `${(time / 1e6).toFixed(6)} ${kind} ${from} → ${to} ${size} ${digest.toString(16)}`,
    )
  }

  #mixText(text: string): void {
    for (let i = 0; i < text.length; i++) this.#mix(text.charCodeAt(i))
  }

  #mix(value: number): void {
    const word = value | 0
    this.#low = Math.imul(this.#low ^ word, PRIME)
    this.#high = Math.imul((this.#high << 13) | (this.#high >>> 19), SECOND_PRIME) ^ (this.#low + word)
  }
}
