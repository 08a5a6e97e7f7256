/** Logs the changes that explain a pause of writes: of the leader, of the voters, and of a member's readiness. */
import type { Clock, Logger, PeerId } from '@mosaik/core'
import type { Configuration } from '../../logic/configuration.ts'
import type { Term } from '../../logic/types.ts'

/** Number of lines of one kind that all groups of a node together log at `info` within `WINDOW_MS`. */
const MAX_LINES = 10
const WINDOW_MS = 10_000

/** What the summary calls each kind of change. */
const KINDS = {
  leader: 'changes of a leader',
  voters: 'changes of the voters',
  ready: 'changes to ready',
  unready: 'changes to not ready',
} as const

type ChangeKind = keyof typeof KINDS

/** Limits the lines of all groups of a node, since one lost peer changes all of them at once. */
export class ChangeLimit {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #counts = new Map<ChangeKind, number>()
  #windowEnd = -Infinity
  #cancelSummary: (() => void) | undefined

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  /** Counts a change, and returns the level of its line. */
  levelOf(kind: ChangeKind): 'info' | 'debug' {
    const now = this.#clock.monotonic()
    if (now >= this.#windowEnd) {
      this.summarize()
      this.#windowEnd = now + WINDOW_MS
    }
    const count = (this.#counts.get(kind) ?? 0) + 1
    this.#counts.set(kind, count)
    if (count <= MAX_LINES) return 'info'
    this.#cancelSummary ??= this.#clock.after(Math.ceil(this.#windowEnd - now), () => this.summarize())
    return 'debug'
  }

  /** Ends the window, and logs how many of its lines were beyond the limit. */
  summarize(): void {
    const excess = [...this.#counts].flatMap(([kind, count]) => (count > MAX_LINES ? `${count - MAX_LINES} more ${KINDS[kind]}` : []))
    if (excess.length > 0) this.#logger.info("this node's groups had %s; the level debug shows each", excess.join(', '))
    this.#cancelSummary?.()
    this.#cancelSummary = undefined
    this.#counts.clear()
    this.#windowEnd = -Infinity
  }
}

interface ChangeLogEnvironment {
  readonly me: PeerId
  readonly logger: Logger
  readonly changeLimit: ChangeLimit
}

/** The lines of one member. */
export class ChangeLog {
  readonly #env: ChangeLogEnvironment
  #voters = ''
  #isReady = false

  constructor(env: ChangeLogEnvironment) {
    this.#env = env
  }

  /** Whether the last line has said that the member is ready. */
  get isReady(): boolean {
    return this.#isReady
  }

  leader(leader: PeerId | undefined, term: Term): void {
    if (leader !== undefined) this.#log('leader', 'the leader in term %d is %s', term, this.#nameOf(leader))
  }

  voters({ voters }: Configuration): void {
    const names = voters.map(({ peerId }) => this.#nameOf(peerId))
    const list = names.sort().join(', ')
    if (list === this.#voters || list === '') return
    this.#voters = list
    this.#log('voters', 'the voters are %s', list)
  }

  /** Takes the reason why the member is not ready, or undefined if it is. */
  readiness(whyNotReady: string | undefined): void {
    if (this.#isReady === (whyNotReady === undefined)) return
    this.#isReady = whyNotReady === undefined
    if (this.#isReady) this.#log('ready', 'this member is ready: it has a leader, and has caught up')
    else this.#log('unready', 'this member is not ready: %s', whyNotReady)
  }

  #nameOf(peerId: PeerId): string {
    return peerId === this.#env.me ? `${peerId} (this node)` : peerId
  }

  #log(kind: ChangeKind, text: string, ...values: unknown[]): void {
    const { logger, changeLimit } = this.#env
    logger[changeLimit.levelOf(kind)](text, ...values)
  }
}
