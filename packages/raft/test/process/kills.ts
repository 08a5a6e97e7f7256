import { setTimeout as pass } from 'node:timers/promises'
import { seededPrng } from '@mosaik/core'
import { assertHeld } from './held.ts'
import { ProcessGroup } from './processes.ts'
import type { Fate, MemberProcess } from './processes.ts'

const MEMBERS = 3
/** Number of commands that each member keeps in flight. */
const WRITERS = 6
/** Number of commands, issued after a kill, that must be acknowledged to count as progress. */
const FRESH = 5
/** Timeout of each call. */
const CALL = '10s'
/** If progress takes longer than this many ms, the members' output is printed. */
const SLOW = 5_000

export interface KillsOptions {
  /** Seed for choosing victims and delays. The timing of the processes is not deterministic. */
  readonly seed: string
  /** Address on which the members listen. */
  readonly listen: string
  /** Number of rounds in which one, two or three members are killed at once. */
  readonly kills: number
  /** `any` kills one, two or all three members and pauses some for a while. `leader` kills only the leader. */
  readonly victims: 'any' | 'leader'
  /** Maximum delay before a killed member is restarted, ms. */
  readonly downtime: number
  /** Longest wait between progress and the next kill, ms. */
  readonly between: number
  /** Longest wait for progress, ms. */
  readonly patience: number
  /** Number of entries retained before a snapshot. */
  readonly retention: number
  readonly onKill?: (line: string) => void
}

export interface KillsResult {
  readonly kills: number
  /** Number of processes killed, one to three per round. */
  readonly processes: number
  readonly allAtOnce: number
  readonly stops: number
  readonly acknowledged: number
  readonly unknown: number
  /** Number of commands that were refused before anything was sent. */
  readonly refused: number
  /** Times from killing only the leader to the first acknowledgement of a later command, in ms and sorted. */
  readonly failovers: readonly number[]
  /** The same times for kills that left no majority running. They include the delay before the restart. */
  readonly outages: readonly number[]
  readonly seconds: number
}

/** Runs a durable group of three processes under load and kills its members. Throws if a guarantee is violated. */
export async function playKills(options: KillsOptions): Promise<KillsResult> {
  // Keep members from bootstrapping separate lineages, which no kill would have caused. So no member may start alone,
  // and all must find each other before two of them start; on a busy machine the default 300 ms is too short for that.
  const consensus = { preset: 'fast', minMembers: 2, bootstrapDelay: '3s' } as const
  await using group = new ProcessGroup({ listen: options.listen, retention: options.retention, timeout: CALL, consensus })
  return await new Run(group, options).play() // awaited here, so that the group is not disposed of earlier
}

class Run {
  readonly #options: KillsOptions
  readonly #group: ProcessGroup
  readonly #below: (end: number) => number
  readonly #fates = new Map<string, Fate>()
  readonly #failure = Promise.withResolvers<never>()
  readonly #restarts = new Set<Promise<void>>()
  readonly #stopped = new Set<MemberProcess>()
  readonly #since = performance.now()
  readonly #failovers: number[] = []
  readonly #outages: number[] = []
  /** Called for each acknowledgement, with the time at which its command was issued. */
  #onAck: (givenAt: number) => void = () => {}
  #isOver = false
  #kills = 0
  #processes = 0
  #allAtOnce = 0
  #stops = 0

  constructor(group: ProcessGroup, options: KillsOptions) {
    const prng = seededPrng(`kills ${options.seed}`)
    this.#group = group
    this.#options = options
    this.#below = (end) => Math.floor(prng.float() * end)
    this.#failure.promise.catch(() => {}) // current waiters receive the error
  }

  async play(): Promise<KillsResult> {
    const members = await this.#group.start(MEMBERS)
    for (const member of members) this.#watch(member)
    const writers = Array.from({ length: MEMBERS * WRITERS }, (_, w) => this.#write(w % MEMBERS, w))
    const { kills, victims, between } = this.#options
    while (this.#kills < kills) {
      await this.#within(pass(this.#below(between)), 'time to pass')
      if (victims === 'any' && this.#below(8) === 0) await this.#stopOne()
      else await this.#kill(victims === 'leader' ? [await this.#leader()] : this.#some())
    }
    await this.#within(Promise.all(this.#restarts), 'the last restarts')
    this.#isOver = true
    await this.#within(Promise.all(writers), 'the last calls to end')
    await this.#settle()
    return this.#result()
  }

  /** Waits until all members have caught up, and compares their states. */
  async #settle(): Promise<void> {
    const [first] = this.#group.members as [MemberProcess]
    const end = await this.#within(first.execute('the end'), 'the last command')
    this.#fates.set('the end', end)
    if (end !== 'done') throw this.#wrong(`the last command ended with ${end}`)
    const states = await this.#within(Promise.all(this.#group.members.map((member) => member.state())), 'the states')
    try {
      assertHeld(
        states.map(({ lines }) => lines ?? []),
        this.#fates,
      )
    } catch (error) {
      throw this.#wrong((error as Error).message)
    }
  }

  async #write(home: number, writer: number): Promise<void> {
    for (let n = 0; !this.#isOver; n++) {
      const member = this.#group.members[home] as MemberProcess
      if (member.isOver) {
        await pass(50)
        continue
      }
      const line = `${writer}.${n}`
      const givenAt = performance.now()
      const fate = await member.execute(line)
      this.#fates.set(line, fate)
      if (fate === 'done') this.#onAck(givenAt)
      await pass(20)
    }
  }

  /** Picks one, two or all three running members, sometimes including those that have only just started. */
  #some(): MemberProcess[] {
    const running = this.#group.members.filter((member) => !member.isOver)
    const count = 1 + this.#below(MEMBERS)
    const victims: MemberProcess[] = []
    while (victims.length < count && running.length > 0) victims.push(...running.splice(this.#below(running.length), 1))
    return victims
  }

  /** Returns the leader with the highest term that the running members know. */
  async #leader(): Promise<MemberProcess> {
    const find = async (): Promise<MemberProcess> => {
      for (; ; await pass(20)) {
        const running = this.#group.members.filter((member) => !member.isOver)
        const newest = running
          .flatMap(({ leader }) => leader ?? [])
          .toSorted((a, b) => b.term - a.term)
          .at(0)
        const leader = running.find(({ id }) => id !== undefined && id === newest?.id)
        // With fewer voters, the group would wait for the leader's restart instead of electing another one.
        const isWhole = running.every(({ voters, leader: followed }) => voters === MEMBERS && followed?.id === leader?.id)
        if (leader !== undefined && running.length === MEMBERS && isWhole) return leader
      }
    }
    return this.#within(find(), 'a leader that everybody follows')
  }

  async #kill(victims: readonly MemberProcess[]): Promise<void> {
    if (victims.length === 0) return
    const { members } = this.#group
    const standing = members.filter((member) => !member.isOver && !this.#stopped.has(member))
    const ledBy = standing.flatMap(({ leader }) => leader ?? []).toSorted((a, b) => b.term - a.term)[0]?.id
    const hasLeader = victims.some(({ id }) => id !== undefined && id === ledBy)
    const left = standing.filter((member) => !victims.includes(member)).length
    const at = performance.now()
    const progress = this.#progress(at)
    await Promise.all(victims.map((member) => member.kill()))
    this.#kills++
    this.#processes += victims.length
    if (victims.length === MEMBERS) this.#allAtOnce++
    for (const member of victims) {
      this.#stopped.delete(member)
      this.#background(this.#restart(members.indexOf(member), this.#below(this.#options.downtime)))
    }
    const firstAt = await this.#within(progress, 'progress')
    if (left < 2) this.#outages.push(firstAt - at)
    else if (hasLeader && victims.length === 1) this.#failovers.push(firstAt - at)
    const what = `${victims.length} of ${standing.length}${hasLeader ? ', the leader among them' : ''}`
    const took = Math.round(firstAt - at)
    this.#options.onKill?.(`kill ${this.#kills}: ${what}; progress after ${took} ms, ${this.#fates.size} commands`)
    if (took > SLOW) this.#options.onKill?.(`since ${Math.round(at)}:\n${this.#stories()}`)
  }

  /** Pauses one member for longer than an election and a bond timeout take. */
  async #stopOne(): Promise<void> {
    const running = this.#group.members.filter((member) => !member.isOver && !this.#stopped.has(member))
    const member = running[this.#below(running.length)]
    if (member === undefined) return
    this.#stops++
    this.#stopped.add(member)
    const progress = this.#progress(performance.now())
    member.child.kill('SIGSTOP')
    const resume = async (): Promise<void> => {
      await pass(600 + this.#below(2_000))
      member.child.kill('SIGCONT')
      this.#stopped.delete(member)
    }
    this.#background(resume())
    await this.#within(progress, 'progress')
  }

  /**
   * Waits until enough commands issued after `at` are acknowledged, and returns the time of the first acknowledgement.
   */
  #progress(at: number): Promise<number> {
    const { promise, resolve } = Promise.withResolvers<number>()
    let firstAt = 0
    let fresh = 0
    this.#onAck = (givenAt) => {
      if (givenAt <= at) return
      if (++fresh === 1) firstAt = performance.now()
      if (fresh === FRESH) resolve(firstAt)
    }
    return promise
  }

  async #restart(i: number, after: number): Promise<void> {
    await pass(after)
    const member = this.#group.spawn(i)
    this.#watch(member)
    // If the member is killed before it reports its start, the code that killed it restarts it.
    await Promise.race([member.started().catch(() => undefined), member.over])
  }

  /** Fails the run if a member exits by itself or its group fails. */
  #watch(member: MemberProcess): void {
    void member.over.then((how) => {
      if (how !== undefined) this.#failure.reject(this.#wrong(`a member has ended by itself: ${how}`))
    })
    member
      .that(({ ended, surprise }) => ended !== undefined || surprise !== undefined)
      .then(
        (told) => this.#failure.reject(this.#wrong(`a member says ${JSON.stringify(told)}`)),
        () => {}, // killed on purpose
      )
  }

  #background(work: Promise<void>): void {
    this.#restarts.add(work)
    void work.finally(() => this.#restarts.delete(work))
  }

  async #within<T>(work: Promise<T>, what: string): Promise<T> {
    const patience = new AbortController()
    const timeout = pass(this.#options.patience, undefined, { signal: patience.signal }).then(() => {
      throw this.#wrong(`waited ${this.#options.patience} ms for ${what}`)
    })
    timeout.catch(() => {}) // the work finished in time
    try {
      return await Promise.race([work, timeout, this.#failure.promise])
    } finally {
      patience.abort()
    }
  }

  #wrong(what: string): Error {
    const { seed, victims } = this.#options
    return new Error(`seed ${seed} (${victims}), after ${this.#kills} kills: ${what}\n${this.#stories()}`)
  }

  #stories(): string {
    return this.#group.members.map((member, i) => `  member ${i}, ${member.isOver ? 'dead' : 'running'}:\n${member.story()}`).join('\n')
  }

  #result(): KillsResult {
    const fates = [...this.#fates.values()]
    const acknowledged = fates.filter((fate) => fate === 'done').length
    const refused = fates.filter((fate) => fate === 'ERR_OFFLINE').length
    return {
      kills: this.#kills,
      processes: this.#processes,
      allAtOnce: this.#allAtOnce,
      stops: this.#stops,
      acknowledged,
      unknown: fates.length - acknowledged - refused,
      refused,
      failovers: this.#failovers.toSorted((a, b) => a - b),
      outages: this.#outages.toSorted((a, b) => a - b),
      seconds: (performance.now() - this.#since) / 1_000,
    }
  }
}
