import { setTimeout as pass } from 'node:timers/promises'
import { seededPrng } from '@mosaik/core'
import { assertHeld } from './held.ts'
import { ProcessGroup } from './processes.ts'
import type { Fate, MemberProcess } from './processes.ts'

const SERVER = 0
const CLIENT = 1
type Step = readonly ['kill' | 'start', ...(typeof SERVER | typeof CLIENT)[]]

/** Every order of kills and starts that begins and ends with both members running. */
const ORDERS: readonly (readonly Step[])[] = [
  [['kill', SERVER], ['start', SERVER]],
  [['kill', CLIENT], ['start', CLIENT]],
  [['kill', SERVER], ['kill', CLIENT], ['start', SERVER], ['start', CLIENT]],
  [['kill', SERVER], ['kill', CLIENT], ['start', CLIENT], ['start', SERVER]],
  [['kill', CLIENT], ['kill', SERVER], ['start', SERVER], ['start', CLIENT]],
  [['kill', CLIENT], ['kill', SERVER], ['start', CLIENT], ['start', SERVER]],
  [['kill', SERVER, CLIENT], ['start', SERVER, CLIENT]],
] // prettier-ignore
/** Number of lines that each running member writes after each step. */
const LINES = 3
/** Timeout of each call. A call may have to wait for the server to restart. */
const CALL = '30s'

export interface RestartsOptions {
  /** Seed for choosing orders and delays. The timing of the processes is not deterministic. */
  readonly seed: string
  /** Address on which the members listen. */
  readonly listen: string
  readonly rounds: number
  /** Longest wait between two steps, ms. */
  readonly between: number
  /** Maximum time from the last start until both members hold all lines, ms. */
  readonly patience: number
  readonly onRound?: (line: string) => void
}

export interface RestartsResult {
  readonly rounds: number
  readonly acknowledged: number
  readonly unknown: number
  /** Number of commands that were refused before anything was sent. */
  readonly refused: number
  /** Times from the last start of a round until both members held all lines, in ms and sorted. */
  readonly times: readonly number[]
  readonly seconds: number
}

/**
 * Kills and restarts a durable server and an in-memory client in every order while both write. Throws if a write is
 * lost.
 */
export async function playRestarts(options: RestartsOptions): Promise<RestartsResult> {
  await using group = new ProcessGroup({ listen: options.listen, timeout: CALL, resubmit: true })
  await group.add()
  await group.add({ inMemory: true })
  return await new Run(group, options).play()
}

class Run {
  readonly #group: ProcessGroup
  readonly #options: RestartsOptions
  readonly #below: (end: number) => number
  readonly #fates = new Map<string, Fate>()
  readonly #calls: Promise<void>[] = []
  readonly #times: number[] = []
  readonly #since = performance.now()
  #rounds = 0

  constructor(group: ProcessGroup, options: RestartsOptions) {
    const prng = seededPrng(`restarts ${options.seed}`)
    this.#group = group
    this.#options = options
    this.#below = (end) => Math.floor(prng.float() * end)
  }

  async play(): Promise<RestartsResult> {
    let orders: (readonly Step[])[] = []
    await this.#settle('two that were started')
    while (this.#rounds < this.#options.rounds) {
      if (orders.length === 0) orders = [...ORDERS]
      const [order] = orders.splice(this.#below(orders.length), 1) as [readonly Step[]]
      this.#rounds++
      for (const step of order) await this.#do(step)
      await this.#settle(
        order.map(([what, ...who]) => `${what} ${who.map((i) => (i === SERVER ? 'server' : 'client')).join(' and ')}`).join(', '),
      )
    }
    await this.#fromDiskAlone()
    return this.#result()
  }

  async #do([what, ...who]: Step): Promise<void> {
    if (what === 'kill') await Promise.all(who.map((i) => this.#member(i).kill()))
    else for (const i of who) this.#group.spawn(i)
    for (const i of [SERVER, CLIENT]) if (!this.#member(i).isOver) this.#write(i)
    await pass(this.#below(2) * this.#below(this.#options.between))
  }

  #write(i: number): void {
    for (let n = 0; n < LINES; n++) {
      const line = `${this.#rounds} ${i === SERVER ? 'server' : 'client'} ${this.#fates.size}`
      this.#fates.set(line, 'under way')
      this.#calls.push(
        this.#member(i)
          .execute(line)
          .then((fate) => void this.#fates.set(line, fate)),
      )
    }
  }

  /**
   * Waits until both members are in one lineage and hold every write that either of them acknowledged in any lineage.
   */
  async #settle(after: string): Promise<void> {
    const at = performance.now()
    const members = [this.#member(SERVER), this.#member(CLIENT)]
    for (const i of [SERVER, CLIENT]) this.#write(i)
    await this.#within(Promise.all(this.#calls.splice(0)), `${after}: calls that end`)
    let wrong = 'they have no common leader'
    const agree = async (): Promise<void> => {
      for (;;) {
        await this.#group.leaderOf(members)
        const states = await Promise.all(members.map((member) => member.state()))
        try {
          return assertHeld(
            states.map(({ lines }) => lines ?? []),
            this.#fates,
          )
        } catch (error) {
          wrong = (error as Error).message
        }
      }
    }
    await this.#within(agree(), () => `${after}: ${wrong}`)
    if (members[SERVER]?.told.some(({ surprise }) => surprise !== undefined)) throw this.#wrong(`${after}: the server has given way`)
    const took = performance.now() - at
    this.#times.push(took)
    this.#options.onRound?.(`round ${this.#rounds}: ${after}; ${this.#fates.size} lines, all there after ${Math.round(took)} ms`)
  }

  /** Checks that the server can restore its whole state from its disk alone. */
  async #fromDiskAlone(): Promise<void> {
    await Promise.all([SERVER, CLIENT].map((i) => this.#member(i).kill()))
    const server = this.#group.spawn(SERVER)
    const { lines } = await this.#within(server.state(), 'the state of the server alone')
    try {
      assertHeld([lines ?? []], this.#fates)
    } catch (error) {
      throw this.#wrong(`the server alone, from its disk: ${(error as Error).message}`)
    }
  }

  #member(i: number): MemberProcess {
    return this.#group.members[i] as MemberProcess
  }

  async #within<T>(work: Promise<T>, what: string | (() => string)): Promise<T> {
    const patience = new AbortController()
    const timeout = pass(this.#options.patience, undefined, { signal: patience.signal }).then(() => {
      throw this.#wrong(`not within ${this.#options.patience} ms: ${typeof what === 'string' ? what : what()}`)
    })
    timeout.catch(() => {}) // the work finished in time
    work.catch(() => {}) // a failure after the timeout no longer matters
    try {
      return await Promise.race([work, timeout])
    } finally {
      patience.abort()
    }
  }

  #wrong(what: string): Error {
    const stories = this.#group.members.map((member, i) => `  ${i === SERVER ? 'server' : 'client'}:\n${member.story()}`).join('\n')
    return new Error(`seed ${this.#options.seed}, round ${this.#rounds}: ${what}\n${stories}`)
  }

  #result(): RestartsResult {
    const fates = [...this.#fates.values()]
    const acknowledged = fates.filter((fate) => fate === 'done').length
    const refused = fates.filter((fate) => fate === 'ERR_OFFLINE').length
    return {
      rounds: this.#rounds,
      acknowledged,
      unknown: fates.length - acknowledged - refused,
      refused,
      times: this.#times.toSorted((a, b) => a - b),
      seconds: (performance.now() - this.#since) / 1_000,
    }
  }
}
