import { drawBurstSize, playBurst } from '../../burst.ts'
import { FAILS_ALONE, type CallConditions } from '../../calls.ts'
import type { Draw } from '../../draw.ts'
import { type MemberRun, type MembersSim, elapse } from '../world/members-sim.ts'
import { CALL_MS } from './calling.ts'

/**
 * Mean time between two random bursts of simultaneous calls, in ms. Further bursts are timed to coincide with faults.
 */
const EVERY_MS = 2_000
/**
 * Sizes of large commands, in bytes. Each size is just above one of three limits:
 * - 17 000: a follower's initial send window;
 * - 70 000: the size at which frames between members are fragmented;
 * - 270 000: the size of an append message.
 */
const LARGE_BYTES = [17_000, 17_000, 17_000, 70_000, 70_000, 270_000]
/**
 * Client ids under which a burst's calls are recorded: `CLIENT` for calls that may fail, `SURE_CLIENT` for calls that
 * must succeed.
 */
const CLIENT = 200
const SURE_CLIENT = 201

/** The kinds of call that a burst (many calls at once) consists of. Each function resolves when its call has ended. */
export interface BurstCalls<Run> {
  readonly write: (client: number, run: Run, draw: Draw, limits: CallConditions) => Promise<unknown>
  readonly readStrongly: (run: Run, draw: Draw, limits: CallConditions) => Promise<void>
}

/**
 * Generates bursts: many calls on one member in one event-loop iteration. Active only if the test scenario enables
 * bursts.
 */
export class Bursts<Run extends MemberRun> {
  readonly #sim: MembersSim<Run>
  readonly #calls: BurstCalls<Run>
  readonly #draw: Draw
  readonly #begun: Promise<void>[] = []
  /** Approximate duration of a call made on a follower, in ms. */
  readonly #flightMs: number

  constructor(sim: MembersSim<Run>, calls: BurstCalls<Run>) {
    const { world, storage, diskMs } = sim.plan
    this.#sim = sim
    this.#calls = calls
    this.#draw = sim.draw.under('bursts')
    this.#flightMs = 2 * (world.latency.min + world.latency.max) + (storage === 'memory' ? 0 : diskMs)
  }

  /** Starts bursts of simultaneous calls at random times until `isOver()`, then waits for them to finish. */
  async run(isOver: () => boolean): Promise<void> {
    while (this.#sim.plan.hasBursts) {
      await elapse(this.#sim, Math.min(EVERY_MS, this.#draw.around(EVERY_MS)))
      if (isOver()) break
      this.#begin()
    }
    await Promise.all(this.#begun)
  }

  /**
   * Called `ms` milliseconds before a fault is injected. At random, schedules a burst of calls to start just before the
   * fault, so that the calls are in flight when it strikes.
   */
  beforeFault(ms: number): void {
    if (!this.#sim.plan.hasBursts || this.#draw.chance(0.4)) return
    void elapse(this.#sim, ms - this.#draw.float(0, this.#flightMs)).then(() => this.#begin())
  }

  /**
   * Makes a final burst of calls after all faults have ended. Each ordinary write in it must succeed within `timeout`
   * ms.
   */
  async last(timeout: number): Promise<void> {
    const sim = this.#sim
    const runs = this.#running()
    if (!sim.plan.hasBursts || runs.length === 0) return
    await this.#play(this.#draw.pick(runs), this.#draw.int(2, 20), SURE_CLIENT, timeout)
    const failed = sim.calls.find(({ client, state }) => client === SURE_CLIENT && state !== 'done')
    if (failed !== undefined)
      sim.fail(
        'calls-fail-alone',
        FAILS_ALONE,
        `change ${failed.change.id} at ${failed.run.name} ended as '${failed.state}', although no fault was active`,
      )
  }

  #running(): Run[] {
    return this.#sim.running.flatMap((proc) => this.#sim.runsIn(proc))
  }

  #begin(): void {
    const [draw, runs] = [this.#draw, this.#running()]
    const leaders = runs.filter(({ group }) => group.isLeader)
    if (runs.length === 0) return
    const run = draw.pick(leaders.length > 0 && draw.chance(0.3) ? leaders : runs)
    this.#begun.push(this.#play(run, drawBurstSize(draw), CLIENT, CALL_MS))
  }

  async #play(run: Run, size: number, client: number, timeout: number): Promise<void> {
    const [sim, draw, flightMs] = [this.#sim, this.#draw, this.#flightMs]
    const { write, readStrongly } = this.#calls
    const readShare = run.mayWrite ? draw.pick([0, 0.1, 0.1, 0.5]) : 1
    sim.log(`burst of ${size} calls at ${run.name}`)
    sim.seen.bursts += 1
    // Pick a member that makes linearizable reads during the burst of calls: some at random times, and some right after
    // a write has ended.
    //
    // These reads test that the leader confirms a new read index for each of them. A read that reused the index of an
    // earlier read could miss a write that ended between the two reads.
    const reader = draw.pick(this.#running().filter(({ plan }) => plan === run.plan))
    const read = async (): Promise<void> => {
      if (reader.proc.state === 'running') await readStrongly(reader, draw, { timeout, signal: undefined })
    }
    const call = async (limits: CallConditions, isOrdinary: boolean): Promise<void> => {
      // The simulator may have chosen to give this call a command that cannot be encoded (the flaw `unencodable`). A
      // read has no command, so skip the read in that case.
      if (draw.chance(readShare)) return limits.flaw === 'unencodable' ? undefined : readStrongly(run, draw, limits)
      await write(isOrdinary ? client : CLIENT, run, draw, limits)
      if (draw.chance(3 / size)) await read()
    }
    const { clock } = run.proc.endpoint
    await Promise.all([
      playBurst({ draw, size, clock, timeout, flightMs, largeBytes: LARGE_BYTES, call }),
      ...Array.from({ length: 2 }, () => elapse(sim, draw.float(0, flightMs)).then(read)),
    ])
  }
}
