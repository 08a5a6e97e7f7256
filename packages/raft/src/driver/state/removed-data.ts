import { EarlySnapshots } from '../../logic/snapshot/early-snapshots.ts'
import { SessionTrimmer } from '../../logic/session-trimming.ts'
import type { Applier } from '../apply/applier.ts'
import type { DriverContext } from '../context.ts'

/** Interval at which the client sessions are measured, ms. */
const REVIEW_MS = 5_000
/** An entry of a collection leaves the log's tail after one to two of these periods, ms. */
const TAIL_MS = 3_600_000

type Context = DriverContext & { readonly applier: Applier }

/** Makes removed data leave the places that outlast its removal: the outcomes of client sessions, the last snapshot and the log. */
export class RemovedData {
  readonly #context: Context
  readonly #early = new EarlySnapshots()
  readonly #trimmer = new SessionTrimmer()
  /** Size of the outcomes in the last snapshot, in bytes. */
  #snapshotOutcomes = 0
  #reviewAt = 0
  /** The entries up to `index` are old from the monotonic time `at` on. */
  #aging = { index: 0, at: 0 }

  constructor(context: Context) {
    this.#context = context
  }

  /** Called when the current state has become that of a snapshot. */
  snapshotTaken(): void {
    const { env, applier } = this.#context
    this.#trimmer.observe(env.clock.monotonic(), applier.sessionCaches())
    this.#snapshotOutcomes = this.#trimmer.bytes
    this.#early.reset(env.clock.monotonic(), this.#bytes)
  }

  tick(now: number): void {
    const { env, incarnation, state } = this.#context
    if (now >= this.#reviewAt) this.#reviewSessions(now)
    if (state === undefined) return
    const isDue = this.#early.check(state, now, this.#bytes, env.machine.bytes !== undefined, env.store.snapshot?.bytes ?? 0)
    if (isDue && state.leading !== undefined) incarnation?.runner.submit({ type: 'snapshot-due' })
    if (now < this.#aging.at || env.machine.bytes === undefined) return
    if (this.#aging.index > state.log.base.index) incarnation?.runner.submit({ type: 'log-aged', index: this.#aging.index })
    this.#aging = { index: state.commit, at: now + TAIL_MS }
  }

  /** Size of the state. Outcomes count only as far as the last snapshot has them, since no snapshot is needed to free later ones. */
  get #bytes(): number {
    return (this.#context.env.machine.bytes ?? 0) + Math.min(this.#snapshotOutcomes, this.#trimmer.bytes)
  }

  #reviewSessions(now: number): void {
    const { applier, incarnation, leadership, state } = this.#context
    this.#reviewAt = now + REVIEW_MS
    this.#trimmer.observe(now, applier.sessionCaches())
    if (state?.leading === undefined || leadership.isClosed) return
    const entries = this.#trimmer.takeDue(now)
    if (entries.length > 0) incarnation?.runner.submit({ type: 'leadership', term: state.term, isClosed: false, entries })
  }
}
