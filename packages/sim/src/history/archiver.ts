import { MosaikError, type Network } from '@mosaik/node'
import { withMonitor } from '../../../../apps/mosaik/src/connect.ts'
import { runArchiver } from '../../../../apps/mosaik/src/data/history/driver/archiver.ts'
import { History } from '../../../../apps/mosaik/src/data/history/driver/reader.ts'
import { ClockRecord } from './clock-record.ts'
import { GROUP_SECRETS } from './program.ts'
import type { TimeSpan } from './record.ts'
import type { HistoryRun } from './run.ts'
import type { ShopService } from './service.ts'

const PLACE = { directory: '/history', only: [], exclude: [] }
/** Time after which the platform restarts an archiver that has failed, ms. */
const RESTART_MS = 2_000

/** A round that the archiver has reported as durable. Its `from` and `to` are on the archiver's clock. */
export interface ReportedRound extends TimeSpan {
  /** The true times since the previous report, or since the process has started. */
  readonly window: TimeSpan
  /** Whether the archiver has counted every group as saved. */
  readonly isSaved: boolean
}

interface ArchiverProcess {
  readonly network: Network
  readonly stopping: AbortController
  readonly done: Promise<void>
}

/** The machine on which `mosaik backup DIR --follow` runs. Its platform restarts the command when that fails. */
export class ArchiverHost {
  readonly clock: ClockRecord
  readonly rounds: ReportedRound[] = []
  readonly #run: HistoryRun
  readonly #service: ShopService
  readonly #disk: ReturnType<HistoryRun['world']['disk']>
  #process: ArchiverProcess | undefined
  #wasFull = false

  constructor(run: HistoryRun, service: ShopService) {
    this.#run = run
    this.#service = service
    this.#disk = run.world.disk('archive')
    this.clock = new ClockRecord(run.world.clock.now() - run.now)
  }

  get network(): Network {
    return (this.#process as ArchiverProcess).network
  }

  async start(): Promise<void> {
    const run = this.#run
    run.log('start the archiver')
    const network = await this.#service.visitor('archiver', this.clock.skew)
    const client = withMonitor(network)
    const stopping = new AbortController()
    const disk = this.#disk.mount({ clock: network.discovery.endpoint.clock, latency: { min: 0, max: run.draw.pick([2, 50]) } })
    let reportedAt = run.now
    const done = runArchiver(client, {
      ...PLACE,
      disk,
      secrets: [],
      groupSecrets: Object.values(GROUP_SECRETS),
      keep: run.plan.keep,
      baseEvery: run.plan.baseEvery,
      signal: stopping.signal,
      onRound: ({ from, to, groups }) => {
        const isSaved = groups.length > 0 && groups.every(({ problem }) => problem === undefined)
        this.rounds.push({ from, to, isSaved, window: { from: reportedAt, to: run.now } })
        reportedAt = run.now
      },
    })
    const process = { network, stopping, done }
    this.#process = process
    done.catch((error: unknown) => this.#onFailed(process, error)).catch(run.surprise)
  }

  async stop(how: 'stop' | 'kill' | 'power cut'): Promise<void> {
    const { world } = this.#run
    const { network, stopping, done } = this.#process as ArchiverProcess
    this.#run.log(`end the archiver: ${how}`)
    this.#process = undefined
    if (how === 'stop') {
      stopping.abort()
      await done.catch((error: unknown) => this.#expect(error))
    }
    if (how === 'power cut') {
      world.vanish(network)
      this.#disk.cutPower()
    } else {
      world.crash(network)
      this.#disk.killAll()
    }
  }

  stepClock(ms: number): void {
    this.#run.log(`step the archiver's clock by ${ms} ms`)
    this.#run.world.stepClock(this.network, ms)
    this.clock.step(ms, this.#run.now)
  }

  /** Returns the function that frees the disk. */
  fillDisk(freeBytes: number): () => void {
    this.#wasFull = true
    this.#disk.shape({ size: this.#disk.used + freeBytes })
    return () => this.#disk.shape({})
  }

  /** Opens a copy of the directory as it is now. */
  openHistory(): Promise<History> {
    const onDamaged = (log: string): void => this.#run.violate('moments-stay', `${log} is damaged`)
    return History.open({ ...PLACE, disk: this.#disk.copy().mount(), signal: new AbortController().signal, onDamaged })
  }

  async #onFailed(process: ArchiverProcess, error: unknown): Promise<void> {
    if (this.#process !== process) return
    this.#expect(error)
    await this.#run.pass(RESTART_MS)
    if (this.#process !== process) return
    await this.stop('kill')
    await this.start()
  }

  /** The archiver may stop for a full disk, and at its start if it finds no replica. */
  #expect(error: unknown): void {
    this.#run.log(`the archiver fails: ${(error as Error).message}`)
    if (MosaikError.is(error, 'ERR_STORAGE') && this.#wasFull) this.#run.count('archivers that a full disk has stopped')
    else if (!MosaikError.is(error, 'ERR_NOT_FOUND')) this.#run.surprise(error)
  }
}
