/** Told to a peer, it has this long to say that it is there, ms: the way there and back through a large network. */
export const REFUTATION_MS = 2000
/** Losses that a node remembers, as many as entries. Above it those go first that came too early, then the oldest. */
const MAX_SUSPICIONS = 16_384
/** Time for which a loss waits for the statement that it names, ms. */
const EARLY_MS = 10 * 60_000

/**
 * Somebody lost the connection to a peer and could not reach it again. It holds for as long as the peer has said nothing later than this
 * statement, so a peer that is there ends it by renewing its entry.
 */
export interface Suspicion {
  /** Of the peer. */
  readonly key: string
  /** First digits of the id of the latest statement that the reporter had of it. */
  readonly statement: string
  /** When the connection was lost, ms since the epoch by the clock of who noticed. */
  readonly since: number
}

/** A loss as a neighbour reports it. */
export interface ReportedSuspicion extends Suspicion {
  /** How long the neighbour has known of it, ms. */
  readonly age: number
}

/** `news`: to be passed on. `early`: kept until the statement that it names arrives. `void`: the peer has said something later, or it is known. */
export type SuspicionOutcome = 'news' | 'early' | 'void'

interface Held extends Suspicion {
  /** Monotonic. */
  readonly receivedAt: number
  /** Monotonic time at which it is believed, unless the peer objects. */
  readonly dueAt: number
  isConfirmed: boolean
}

/** What this node has heard of peers that others cannot reach. `latest` gives the id of the latest statement of a peer. */
export class Suspicions {
  readonly #latest: (key: string) => string | undefined
  readonly #held = new Map<string, Held>()

  constructor(latest: (key: string) => string | undefined) {
    this.#latest = latest
  }

  /** `grace`: how long the peer may still object, ms. */
  add({ key, statement, since }: Suspicion, now: number, grace: number = REFUTATION_MS, age = 0): SuspicionOutcome {
    const isCurrent = this.#isCurrent({ key, statement })
    const known = this.#held.get(key)
    if (known !== undefined && (known.statement === statement || (!isCurrent && this.#isCurrent(known)))) return 'void'
    this.#held.delete(key)
    this.#held.set(key, { key, statement, since, receivedAt: now - age, dueAt: now + grace, isConfirmed: false })
    if (this.#held.size > MAX_SUSPICIONS) this.#makeRoom()
    return isCurrent ? 'news' : 'early'
  }

  /** A later statement of this peer is there. True: a loss that came early names it, and is to be passed on. */
  arrived(key: string): boolean {
    const held = this.#held.get(key)
    if (held === undefined || this.#isCurrent(held)) return held !== undefined
    this.#held.delete(key)
    return false
  }

  has(key: string): boolean {
    return this.#held.has(key)
  }

  forget(key: string): void {
    this.#held.delete(key)
  }

  /** Removes losses whose statement has not arrived within `EARLY_MS`. */
  prune(now: number): void {
    for (const held of this.#held.values()) if (now - held.dueAt > EARLY_MS && !this.#isCurrent(held)) this.#held.delete(held.key)
  }

  /** Those that nobody has objected to in time, once each. */
  due(now: number): Suspicion[] {
    const due = [...this.#held.values()].filter((held) => !held.isConfirmed && held.dueAt <= now && this.#isCurrent(held))
    for (const held of due) held.isConfirmed = true
    return due
  }

  /** The loss of this peer, if nobody has objected to it in time. */
  confirmed(key: string): Suspicion | undefined {
    const held = this.#held.get(key)
    return held?.isConfirmed === true && this.#isCurrent(held) ? held : undefined
  }

  /** When the next one may be due; undefined when none is. */
  nextDue(): number | undefined {
    const waiting = [...this.#held.values()].filter((held) => !held.isConfirmed && this.#isCurrent(held))
    return waiting.length === 0 ? undefined : Math.min(...waiting.map(({ dueAt }) => dueAt))
  }

  /** Everything that holds now, for a neighbour; of these keys, or of all. */
  report(now: number, keys?: Iterable<string>): ReportedSuspicion[] {
    const chosen = keys === undefined ? this.#held.values() : [...keys].flatMap((key) => this.#held.get(key) ?? [])
    return [...chosen]
      .filter((held) => this.#isCurrent(held))
      .map(({ key, statement, since, receivedAt }) => ({ key, statement, since, age: now - receivedAt }))
  }

  #makeRoom(): void {
    const [oldest] = this.#held.keys()
    const early = this.#held.values().find((held) => !this.#isCurrent(held))
    this.#held.delete(early?.key ?? (oldest as string))
  }

  #isCurrent({ key, statement }: Pick<Suspicion, 'key' | 'statement'>): boolean {
    return this.#latest(key)?.startsWith(statement) === true
  }
}
