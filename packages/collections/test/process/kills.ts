import { setTimeout as pass } from 'node:timers/promises'
import { seededPrng } from '@mosaik/core'
import { ProcessCluster } from './cluster.ts'
import { type FaultCounts, FaultInjector } from './fault-injector.ts'
import { type Kind, KINDS } from './kinds.ts'
import type { Counts, Ledger } from './ledger.ts'
import { ReportLog, type StatesReport } from './report-log.ts'

const MEMBERS = 5
/** Timeout of every write. */
const CALL = '10s'
const POLL_MS = 20
/** Pause before the processes are asked for their states again, ms. */
const ASK_AGAIN_MS = 250

export interface KillsOptions {
  /** Seeds the choice of victims, delays and writes. The processes' timing is not deterministic. */
  readonly seed: string
  /** Duration of the phase with faults. */
  readonly seconds: number
  /** Time between two kills, ms. It is extended while members are still starting. */
  readonly period: number
  /** Longest time before a killed member is restarted, ms. */
  readonly downtime: number
  /** Timeout of every wait, ms. */
  readonly timeoutMs: number
  /** Number of members with in-memory logs, which a kill loses. */
  readonly inMemory: number
  /** Number of concurrent writes per member and collection. */
  readonly lanes: number
  /** Address that members listen at. */
  readonly listen: string
  readonly onFault?: (line: string) => void
}

export interface KindResult extends Counts {
  readonly kind: Kind
  /** Number of items at the end. */
  readonly items: number
  readonly index: number
  /**
   * Sorted times from a kill of only the leader, with all other voters online, to the first acknowledgement of a later
   * write, ms.
   */
  readonly failovers: readonly number[]
  /** Like `failovers`, for kills after which more voters were missing. */
  readonly outages: readonly number[]
}

export interface KillsResult {
  readonly faults: FaultCounts
  readonly kinds: readonly KindResult[]
  /** Time from the first write to the end of the last. */
  readonly seconds: number
  /** Each process's final memory in bytes, and the number of snapshots that it has installed. */
  readonly processes: readonly { readonly name: string; readonly rss: number; readonly syncs: number }[]
  /** Number of lineages: one per collection, unless a majority was lost permanently. */
  readonly lineages: number
}

/** Runs six collections on five members under load, and kills their processes. Throws if a check fails. */
export async function playKills(options: KillsOptions): Promise<KillsResult> {
  const prng = seededPrng(`kills ${options.seed}`)
  const below = (end: number): number => prng.uint32() % end
  const reports = new ReportLog()
  await using cluster = await ProcessCluster.create({
    members: MEMBERS,
    inMemory: options.inMemory,
    lanes: options.lanes,
    listen: options.listen,
    timeout: CALL,
    // A member opens one collection in ten as a reader.
    reads: Array.from({ length: MEMBERS }, () => KINDS.filter(() => below(2 * MEMBERS) === 0)),
    onReport: (slot, process, report) => reports.onReport(slot, process, report),
    ended: (process, how) => {
      reports.gone(process.name)
      if (how !== undefined) reports.fail(`${process.name} has ended by itself: ${how}`)
    },
  })
  return await new Run(options, cluster, reports, below).play()
}

class Run {
  readonly #options: KillsOptions
  readonly #cluster: ProcessCluster
  readonly #reports: ReportLog
  readonly #injector: FaultInjector
  readonly #below: (end: number) => number

  constructor(options: KillsOptions, cluster: ProcessCluster, reports: ReportLog, below: (end: number) => number) {
    this.#options = options
    this.#cluster = cluster
    this.#reports = reports
    this.#below = below
    this.#injector = new FaultInjector({ cluster, reports, below, downtime: options.downtime })
  }

  async play(): Promise<KillsResult> {
    await this.#begin()
    const since = performance.now()
    await this.#faults(since + this.#options.seconds * 1_000)
    await this.#calm()
    const seconds = (performance.now() - since) / 1_000
    const states = await this.#level()
    this.#check(states)
    return this.#result(states, seconds)
  }

  /**
   * Starts the witness, through which the members find each other, then the members. Writing starts when all are
   * online.
   */
  async #begin(): Promise<void> {
    const { all, members, witness } = this.#cluster
    this.#cluster.launch(witness)
    await this.#until(() => witness.address !== undefined, () => 'the witness to start') // prettier-ignore
    for (const slot of members) this.#cluster.launch(slot)
    await this.#until(
      () => all.every(({ isOnline }) => isOnline),
      () => `all to be online, and not ${this.#namesOf(({ isOnline }) => !isOnline)}`,
    )
    for (const { process } of members) process?.say('write')
  }

  /**
   * Injects faults until `end`. A kill waits until all members but one are online, since slow restarts could otherwise
   * leave none running.
   */
  async #faults(end: number): Promise<void> {
    const { period, onFault = () => {} } = this.#options
    const online = (): number => this.#cluster.members.filter(({ isOnline }) => isOnline).length
    for (let next = performance.now() + period; next < end; next = performance.now() + period) {
      await this.#until(
        () => performance.now() >= next && online() >= MEMBERS - 1,
        () => `all but one to be online, and not ${this.#namesOf(({ isOnline }) => !isOnline)}`,
      )
      if (this.#below(5) === 0) onFault(this.#injector.stop())
      onFault(await this.#injector.kill())
    }
    await this.#until(() => performance.now() >= end, () => 'time to pass') // prettier-ignore
  }

  /** Waits until all members are back and each collection has accepted a write, then stops the writes. */
  async #calm(): Promise<void> {
    await this.#until(() => this.#injector.isRepaired, () => 'the last restarts') // prettier-ignore
    await this.#until(
      () => this.#cluster.members.every(({ isOnline }) => isOnline) && this.#reports.outages.oldest === undefined,
      () => `everyone to be online and go on, and not ${this.#namesOf(({ isOnline }) => !isOnline)}`,
    )
    for (const { process } of this.#cluster.members) process?.say('stop')
    await this.#until(
      () => this.#cluster.members.every(({ hasStopped }) => hasStopped),
      () => `the last writes of ${this.#namesOf(({ hasStopped, isWitness }) => !hasStopped && !isWitness)}`,
    )
  }

  /** Returns the states of all processes once they are at the same version. */
  async #level(): Promise<readonly StatesReport[]> {
    const { states } = this.#reports
    let all: readonly StatesReport[] = []
    const versions = (kind: Kind): string[] =>
      all.map((report) => `${report.states[kind].lineage.slice(0, 8)} ${report.states[kind].index}`)
    const behind = (): Kind[] => KINDS.filter((kind) => new Set(versions(kind)).size > 1)
    const end = performance.now() + this.#options.timeoutMs
    for (;;) {
      states.clear()
      for (const { process } of this.#cluster.all) process?.say('states')
      await this.#until(() => states.size === this.#cluster.all.length, () => 'what everyone has') // prettier-ignore
      all = this.#cluster.all.map((slot) => states.get(slot) as StatesReport)
      if (behind().length === 0) return all
      const shown = behind().map((kind) => `${kind}: ${versions(kind).join(', ')}`)
      if (performance.now() > end) throw this.#wrong(`the witness and the members are not at one version:\n${shown.join('\n')}`)
      await pass(ASK_AGAIN_MS)
    }
  }

  #check([witness, ...members]: readonly StatesReport[]): void {
    const problems = KINDS.flatMap((kind) => {
      const there = witness?.states[kind]
      const ledger = this.#reports.ledgers.get(kind) as Ledger
      ledger.close(there?.contents ?? [])
      const others = members.filter(({ states }) => states[kind].hash !== there?.hash).length
      return [...(others > 0 ? [`${others} members have another state`] : []), ...ledger.problems].map((problem) => `${kind}: ${problem}`)
    })
    if (problems.length > 0) throw this.#wrong(problems.join('\n'))
  }

  async #until(holds: () => boolean, what: () => string): Promise<void> {
    const { timeoutMs } = this.#options
    const since = performance.now()
    while (!holds()) {
      const { oldest } = this.#reports.outages
      const now = performance.now()
      if (this.#reports.failure !== undefined) throw this.#wrong(this.#reports.failure)
      if (oldest !== undefined && now - oldest.at > timeoutMs)
        throw this.#wrong(`no write to the ${oldest.kind} for ${timeoutMs} ms after a kill`)
      if (now - since > timeoutMs) throw this.#wrong(`waited ${timeoutMs} ms for ${what()}`)
      await pass(POLL_MS)
    }
  }

  #namesOf(which: (slot: ProcessCluster['witness']) => boolean): string {
    return this.#cluster.all.filter(which).map(({ label }) => label).join(', ') // prettier-ignore
  }

  #wrong(what: string): Error {
    const { seed } = this.#options
    const { kills } = this.#injector.done
    const stories = this.#cluster.all.map(({ label, process }) => process?.recentOutput() ?? `  ${label}, not started`)
    return new Error(`seed ${seed}, after ${kills} kills: ${what}\n${stories.join('\n')}`)
  }

  #result(report: readonly StatesReport[], seconds: number): KillsResult {
    const { ledgers, outages, lineages } = this.#reports
    const [witness] = report as [StatesReport]
    return {
      faults: this.#injector.done,
      kinds: KINDS.map((kind) => ({
        kind,
        ...(ledgers.get(kind) as Ledger).counts,
        items: witness.states[kind].items,
        index: witness.states[kind].index,
        failovers: outages.times(kind, 'leader'),
        outages: outages.times(kind, 'leader and more'),
      })),
      seconds,
      processes: report.map(({ rss, syncs }, i) => ({ name: this.#cluster.all[i]?.process?.name ?? '', rss, syncs })),
      lineages,
    }
  }
}
