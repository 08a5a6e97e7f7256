import { MosaikError } from '@mosaik/core'
import type { PressureRun } from './run.ts'
import type { RunningReplica, PressureService, PressureProcess, Task } from './service.ts'

/** The time between the steady writes of one replica, ms. */
const STEADY_MS = 1_000
/** Steady writes count from here, so that their encoding never grows. */
const FIRST_COUNT = 100_000
export const PATIENT = { timeout: '1m' } as const

/** A call. `outcome` is `ok` or the code of its error, and undefined while it runs. */
export interface Call {
  readonly replica: string
  readonly began: number
  /** Whether the replica was ready when the call began. */
  readonly wasReady: boolean
  ms: number
  outcome: string | undefined
}

/** Makes the service's calls, and remembers which were acknowledged. */
export class PressureLoad {
  /** The steady writes: each replica overwrites one number. */
  readonly steady: Call[] = []
  /** The keys of the large values that are stored. */
  readonly stored: Set<string> = new Set()
  /** When all large values were last removed, and their number. */
  removal: { readonly at: number; readonly count: number } = { at: -Infinity, count: 0 }
  /** The jobs that must be completed. */
  readonly jobs: string[] = []
  readonly #counts = new Map<string, number>()
  readonly #run: PressureRun
  readonly #service: PressureService
  readonly #value: Uint8Array
  #count = FIRST_COUNT

  constructor(run: PressureRun, service: PressureService) {
    this.#run = run
    this.#service = service
    this.#value = run.draw.bytes(run.plan.service.valueBytes)
  }

  start(): void {
    this.#run.every(STEADY_MS, () => {
      for (const { name, process } of this.#service.running) {
        const call: Call = { replica: name, began: this.#run.now, wasReady: process.network.isReady, ms: 0, outcome: undefined }
        const count = ++this.#count
        this.steady.push(call)
        void this.outcomeOf(process.counters.insert(name, count, PATIENT)).then((outcome) => {
          Object.assign(call, { outcome, ms: this.#run.now - call.began })
          if (outcome === 'ok') this.#counts.set(name, Math.max(count, this.#counts.get(name) ?? 0))
        })
      }
    })
  }

  /** Resolves with `ok`, or with the code of the call's error. */
  async outcomeOf(call: Promise<unknown>): Promise<string> {
    try {
      await call
      this.#run.count('acknowledged writes')
      return 'ok'
    } catch (error) {
      if (!(error instanceof MosaikError)) throw error
      if (error.code === 'ERR_FULL') this.#run.count('refused writes')
      this.#run.detail?.(`a call fails with ${error.code}: ${error.message}`)
      return error.code
    }
  }

  /** Stores a large value. */
  async store({ files }: PressureProcess, index: number): Promise<string> {
    const outcome = await this.outcomeOf(files.insert(`file/${index}`, this.#value, PATIENT))
    if (outcome === 'ok') this.stored.add(`file/${index}`)
    return outcome
  }

  /** Stores large values with a sum of about `bytes`, and returns their number. */
  async storeAll(process: PressureProcess, bytes: number): Promise<number> {
    const count = Math.ceil(bytes / this.#value.length)
    for (let from = 0; from < count; from += 8) {
      const outcomes = await Promise.all(Array.from({ length: Math.min(8, count - from) }, (_, i) => this.store(process, from + i)))
      const failure = outcomes.find((outcome) => outcome !== 'ok')
      if (failure !== undefined) this.#run.violate('back-at-full-rate', `a write that the service has room for fails with ${failure}`)
    }
    return count
  }

  /** Overwrites `count` large values in turn at `bytesPerSecond`, until `isDone`. Resolves with the outcomes. */
  async overwrite(process: PressureProcess, count: number, bytesPerSecond: number, isDone: () => boolean): Promise<string[]> {
    const writes: Promise<string>[] = []
    while (!isDone()) {
      writes.push(this.store(process, writes.length % count))
      await this.#run.pass((1_000 * this.#value.length) / bytesPerSecond)
    }
    return Promise.all(writes)
  }

  /** Checks that the large values are there, and removes them in one of several ways. */
  async removeAll({ files, db }: PressureProcess, way: 'clear' | 'removeRange' | 'remove' | 'drop'): Promise<void> {
    await files.when.current(PATIENT)
    const lost = [...this.stored].find((key) => !files.has(key))
    if (lost !== undefined) this.#run.violate('writes-stay', `${lost} is missing`)
    this.#run.log(`${files.size} values are removed with ${way}`)
    const calls: Promise<unknown>[] =
      way === 'remove'
        ? [...files.keys()].map((key) => files.remove(key, PATIENT))
        : [
            way === 'removeRange'
              ? files.removeRange({ prefix: 'file/' }, PATIENT)
              : way === 'drop' && db
                ? db.drop('files')
                : files.clear(PATIENT),
          ]
    const failure = (await Promise.all(calls.map((call) => this.outcomeOf(call)))).find((outcome) => outcome !== 'ok')
    if (failure !== undefined) this.#run.violate('room-can-be-freed', `${way} fails with ${failure}`)
    this.removal = { at: this.#run.now, count: this.stored.size }
    this.stored.clear()
  }

  /** Adds a job, which carries a large value if `isLarge`. */
  add({ tasks }: PressureProcess, task: Task, isLarge = false): Promise<string> {
    const added = tasks.add(isLarge ? { ...task, payload: this.#value } : task, PATIENT)
    return this.outcomeOf(added.then(({ id }) => this.jobs.push(id)))
  }

  /** Returns the time for which a burst of small writes on all replicas waits, or undefined if one of them fails. */
  async timeBurst(replicas: readonly RunningReplica[], count: number, bytes: number): Promise<number | undefined> {
    const began = this.#run.now
    const value = this.#value.subarray(0, bytes)
    const writes = replicas.flatMap(({ name, process }) =>
      Array.from({ length: count }, (_, i) => this.outcomeOf(process.files.insert(`probe/${name}/${i % 4}`, value, PATIENT))),
    )
    return (await Promise.all(writes)).every((outcome) => outcome === 'ok') ? this.#run.now - began : undefined
  }

  /** Checks that every replica has the acknowledged steady writes, and one effect of each job. */
  async checkWrites(): Promise<void> {
    const counts = [...this.#counts]
    for (const { name, process } of this.#service.running) {
      const { counters, db } = process
      await counters.when.current(PATIENT)
      for (const [key, count] of counts)
        if ((counters.get(key) ?? 0) < count) this.#run.violate('writes-stay', `${name} has ${counters.get(key)} for ${key}, not ${count}`)
      const wrong = db && this.jobs.find((id) => counters.get(`job ${id}`) !== 1)
      if (wrong !== undefined)
        this.#run.violate('writes-stay', `on ${name}, job ${wrong} has had ${counters.get(`job ${wrong}`) ?? 0} effects`)
    }
  }
}
