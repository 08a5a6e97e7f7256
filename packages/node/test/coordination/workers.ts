import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type Prng, seededPrng } from '@mosaik/core'
import { MemberProcess } from '../../../collections/test/process/processes.ts'
import { createNetwork, type Network } from '../../src/index.ts'
import { QUORUM, VOTERS, type WorkerArguments, type WorkerReport } from './messages.ts'

export type Worker = MemberProcess<WorkerArguments, WorkerReport>

export interface RunOptions {
  readonly seed: string
  readonly workers: number
  /** Minimum duration of the faults. */
  readonly seconds: number
  /** If given, the only faults are kills, with this many seconds between them. */
  readonly killEvery?: number
  readonly leaseMs: number
  readonly listen: string
  /** Time after which a wait for progress counts as a hang. */
  readonly timeoutMs: number
  /** Receives a line about the progress every ten faults. */
  readonly log?: (line: string) => void
}

/** What the faults need to know of the workload. */
export interface Workload {
  /** Returns a worker that holds a job or the lock right now. */
  holder(): Worker | undefined
  /** Returns a number that grows while the workload advances. */
  progress(): number
  /** Whether the workload has had enough faults, provided that `seconds` have passed. */
  isOver(): boolean
}

/** One worker across its restarts. */
interface Slot {
  readonly index: number
  starts: number
  worker: Worker | undefined
  isOnline: boolean
}

const FAULT_PERIOD_MS = 1_000
const POLL_MS = 10
/** Maximum number of workers that restart at once. On two cores, more would leave no time for the workload. */
const MAX_RESTARTING = 2
/** Every this many faults, a holder is stopped for longer than its lease. */
const AIM_PERIOD = 8

/** Runs the worker processes and a node in this process, which is never harmed. Disposing of it ends them all. */
export class Workers implements AsyncDisposable {
  readonly network: Network
  readonly faults = { kills: 0, shortStops: 0, longStops: 0, ofVoters: 0, seconds: 0 }
  readonly #arguments: Pick<WorkerArguments, 'network' | 'part' | 'listen' | 'leaseMs' | 'bootstrap'>
  readonly #options: RunOptions
  readonly #slots: readonly Slot[]
  readonly #prng: Prng
  readonly #directory = mkdtempSync(join(tmpdir(), 'mosaik-coordination-'))
  #onReport: (worker: Worker, report: WorkerReport) => void = () => {}
  #failure: string | undefined

  static async create(part: WorkerArguments['part'], options: RunOptions): Promise<Workers> {
    const name = `${part} ${crypto.randomUUID()}`
    return new Workers(await createNetwork(name, { listen: [options.listen], quorum: QUORUM }), name, part, options)
  }

  private constructor(network: Network, name: string, part: WorkerArguments['part'], options: RunOptions) {
    this.network = network
    this.#arguments = { network: name, part, listen: options.listen, leaseMs: options.leaseMs, bootstrap: network.local.addresses }
    this.#options = options
    this.#prng = seededPrng(options.seed)
    this.#slots = Array.from({ length: options.workers }, (_, index) => ({ index, starts: 0, worker: undefined, isOnline: false }))
  }

  get all(): Worker[] {
    return this.#slots.flatMap(({ worker }) => worker ?? [])
  }

  /** Starts the workers, and resolves when all are online. */
  async start(onReport: (worker: Worker, report: WorkerReport) => void): Promise<void> {
    this.#onReport = onReport
    for (const slot of this.#slots) this.#launch(slot)
    await this.#healthy()
  }

  /** Kills or stops one worker every second. Resolves after the last fault, when all workers are back. */
  async harm(workload: Workload): Promise<void> {
    const { seconds, timeoutMs, killEvery } = this.#options
    const since = performance.now()
    let [progress, progressAt] = [workload.progress(), since]
    for (let n = 0; performance.now() - since < seconds * 1_000 || !workload.isOver(); n++) {
      const next = since + (n + 1) * FAULT_PERIOD_MS
      if (killEvery === undefined) await this.#harmOne(n % AIM_PERIOD === 0 ? workload : undefined, next - FAULT_PERIOD_MS / 2)
      else if (n % killEvery === 0) await this.#harmOne(undefined, next)
      await this.until('the next fault', () => performance.now() >= next)
      if (n % 10 === 9)
        this.#options.log?.(`${n + 1} s: progress ${workload.progress()}, ${this.#slots.filter(isHealthy).length} workers online`)
      if (workload.progress() > progress) [progress, progressAt] = [workload.progress(), performance.now()]
      if (performance.now() - progressAt > timeoutMs) this.fail(`no progress for ${timeoutMs} ms`)
      if (n * FAULT_PERIOD_MS > 2 * seconds * 1_000 + timeoutMs) this.fail(`the workload has not finished after ${n} faults`)
    }
    this.faults.seconds = Math.round((performance.now() - since) / 1_000)
    await this.#healthy()
  }

  /** Records a violation. The current or next call of `until` throws it. */
  fail(what: string): void {
    this.#failure ??= what
  }

  async until(what: string, holds: () => boolean): Promise<void> {
    const end = performance.now() + this.#options.timeoutMs
    while (this.#failure === undefined && !holds()) {
      if (performance.now() > end) this.fail(`waited ${this.#options.timeoutMs} ms for ${what}`)
      await delay(POLL_MS)
    }
    if (this.#failure !== undefined) throw new Error([this.#failure, ...this.all.map((worker) => worker.recentOutput())].join('\n'))
  }

  /** Describes the faults for the summary. */
  toString(): string {
    const { kills, shortStops, longStops, ofVoters, seconds } = this.faults
    const stops = `${longStops} long and ${shortStops} short stops`
    return `${kills} kills, ${stops} (${ofVoters} of voters) among ${this.#slots.length} workers in ${seconds} s`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.network.close()
    await Promise.all(this.all.map((worker) => worker.kill()))
    rmSync(this.#directory, { recursive: true, force: true })
  }

  /** With `aimed`, waits until the time `latest` for a holder, and stops it. Otherwise harms a random worker. */
  async #harmOne(aimed: Workload | undefined, latest: number): Promise<void> {
    const holder = (): Slot | undefined => this.#victims().find(({ worker }) => worker === aimed?.holder())
    if (aimed !== undefined) await this.until('a holder', () => holder() !== undefined || performance.now() > latest)
    const [held, victims] = [holder(), this.#victims()]
    const slot = held ?? victims[this.#prng.uint32() % victims.length]
    if (slot?.worker === undefined) return // on a busy machine, all workers may still be restarting
    const { worker } = slot
    const onlyKills = this.#options.killEvery !== undefined
    const mayKill = onlyKills || this.#slots.filter(({ isOnline }) => !isOnline).length < MAX_RESTARTING
    const draw = onlyKills || this.faults.kills === 0 ? 0 : this.#prng.uint32() % 4
    const kind = held !== undefined ? 'longStops' : mayKill && draw < 2 ? 'kills' : draw % 2 === 0 ? 'longStops' : 'shortStops'
    this.faults[kind]++
    if (slot.index < VOTERS) this.faults.ofVoters++
    if (kind === 'kills') {
      await worker.kill()
      return this.#launch(slot)
    }
    worker.stop()
    const { leaseMs } = this.#options
    setTimeout(() => worker.resume(), kind === 'longStops' ? leaseMs + 2_000 : leaseMs / 3).unref()
  }

  /** Returns the workers that may be harmed. A voter is among them only while the other voters are healthy. */
  #victims(): Slot[] {
    const hasAllVoters = this.#slots.slice(0, VOTERS).every(isHealthy)
    return this.#slots.filter((slot) => isHealthy(slot) && (hasAllVoters || slot.index >= VOTERS))
  }

  #healthy(): Promise<void> {
    return this.until('all workers to be online', () => this.#slots.every(isHealthy))
  }

  #launch(slot: Slot): void {
    const name = `w${slot.index}.${++slot.starts}`
    const dataDir = slot.index < VOTERS ? join(this.#directory, String(slot.index)) : undefined
    const onReport = (report: WorkerReport): void => {
      if (report.type === 'online') slot.isOnline = true
      this.#onReport(worker, report)
    }
    const worker: Worker = new MemberProcess(
      { ...this.#arguments, name, dataDir, copy: slot.index % 2 === 0 },
      onReport,
      join(import.meta.dirname, 'worker.ts'),
    )
    void worker.over.then((how) => how !== undefined && this.fail(`${name} ended by itself, with ${how}`))
    slot.worker = worker
    slot.isOnline = false
  }
}

function isHealthy({ worker, isOnline }: Slot): boolean {
  return isOnline && worker?.isStopped === false
}
