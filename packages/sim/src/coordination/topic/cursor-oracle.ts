import type { TopicEntry } from '@mosaik/node'
import type { LogOracle, TopicMember } from './log-oracle.ts'
import type { TopicRun } from './rules.ts'

/** The wait after a handler's first throw, in ms. It doubles with each further throw. */
const RETRY_MS = 1_000

/** One call of a consumer's handler. */
interface Delivery extends TopicEntry<number> {
  readonly member: TopicMember
  readonly lineage: string | undefined
  readonly signal: AbortSignal
  readonly at: number
  endedAt: number
  /** Number of times in a row that the handler has thrown for this position, up to and including this delivery. */
  throws: number
}

/** Judges what the consumers of one cursor receive. */
export class CursorOracle {
  readonly name: string
  readonly #run: TopicRun
  readonly #log: LogOracle
  /** The values that a handler has finished. */
  readonly #handled = new Set<number>()
  /** The deliveries to consumers that had the cursor, in order. */
  readonly #deliveries: Delivery[] = []
  /** For each lineage, the position after the highest one that a handler has finished. */
  readonly #reached = new Map<string | undefined, number>()
  /** Virtual time until which a `seek` may take effect. */
  #seeksUntil = -Infinity
  /** Virtual time at which the cursor last had nothing to do, or a handler was running. */
  #busyAt = 0

  constructor(run: TopicRun, name: string, log: LogOracle) {
    this.#run = run
    this.name = name
    this.#log = log
  }

  /** Moves the cursor back to the first position. */
  async rewind(member: TopicMember): Promise<void> {
    if (this.#seeksUntil > -Infinity) return
    this.#seeksUntil = Infinity
    const end = await member.call(`seek(${this.name}, 0)`, () => member.handle.seek(this.name, 0))
    if (end.type !== 'returned') return
    const [run, soughtAt, { start, end: last }] = [this.#run, this.#run.now, member.handle]
    this.#seeksUntil = soughtAt + run.interruptions.slackMs
    run.count('seeks')
    await member.sleep(10_000)
    const hasReplayed = this.#deliveries.some(({ at, position, missed }) => at >= soughtAt - 1_000 && position - missed <= start)
    if (this.#log.keepsAll && last > 0 && !hasReplayed && this.#isUndisturbedSince(soughtAt - run.plan.leaseMs - 2_000))
      run.violate('cursors-advance', `the cursor ${this.name} has not begun again after a seek to 0`)
  }

  delivered(member: TopicMember, entry: TopicEntry<number> & { readonly signal: AbortSignal }): Delivery {
    const run = this.#run
    const { position, value, missed, signal } = entry
    const delivery: Delivery = {
      position,
      value,
      missed,
      signal,
      member,
      lineage: member.lineage,
      at: run.now,
      endedAt: Infinity,
      throws: 0,
    }
    run.detail?.(`${member.name} ${this.name}: position ${position}, value ${value}, ${missed} missed`)
    if (signal.aborted) return delivery
    run.count('deliveries')
    if (missed > 0) run.count('deliveries with missed entries')
    this.#log.saw(member, position, value)
    const previous = this.#deliveries.findLast(({ lineage }) => lineage === delivery.lineage)
    if (previous !== undefined) this.#checkSequence(previous, delivery)
    this.#deliveries.push(delivery)
    return delivery
  }

  handled(delivery: Delivery, hasThrown: boolean): void {
    const { lineage, position, value } = delivery
    delivery.endedAt = this.#run.now
    delivery.throws = hasThrown ? delivery.throws + 1 : 0
    if (hasThrown) return
    this.#handled.add(value)
    this.#reached.set(lineage, Math.max(position + 1, this.#reached.get(lineage) ?? 0))
  }

  /** Checks the cursor on a member of a steady group. */
  check({ handle, lineage }: TopicMember, members: readonly TopicMember[]): void {
    const run = this.#run
    const { interruptions, now } = run
    const [stored, last] = [handle.cursors.get(this.name) ?? 0, this.#deliveries.at(-1)]
    const isHandling = last?.endedAt === Infinity && last.member.isRunning
    if (isHandling || Math.max(stored, handle.start) >= handle.end || !members.every(({ isServed }) => isServed)) this.#busyAt = now
    // An idle consumer has 1 s to store the cursor. Until then, the cursor seems to be behind.
    const idleSince = Math.max(this.#busyAt, (last?.endedAt ?? 0) + (last?.throws ? 1.2 * RETRY_MS * 2 ** (last.throws - 1) : 0))
    if (interruptions.isOverdue(idleSince, 0) && this.#isUndisturbedSince(idleSince - run.plan.leaseMs - 2_000))
      run.violate('cursors-advance', `the cursor ${this.name} stays at ${stored}, although the log ends at ${handle.end}`)
    const due = this.#deliveries.findLast(({ endedAt, throws }) => throws === 0 && endedAt < now - 1_020 - interruptions.slackMs)
    if (due === undefined || due.lineage !== lineage || due.position < stored || due.member.state === 'killed') return
    if (due.at > this.#seeksUntil && this.#isUndisturbedSince(due.at - interruptions.slackMs))
      run.violate(
        'cursors-advance',
        `the cursor ${this.name} is at ${stored}, ${Math.round(now - due.endedAt)} ms after ${due.position} was handled`,
      )
  }

  /** Checks that the cursor has had every value of the final log. */
  conclude(values: readonly number[]): void {
    const skipped = values.find((value) => !this.#handled.has(value))
    if (skipped !== undefined) this.#run.violate('consumers-skip-nothing', `the cursor ${this.name} has skipped the value ${skipped}`)
  }

  /** Whether nothing since `time` can have cost a consumer its lease. */
  #isUndisturbedSince(time: number): boolean {
    return this.#run.interruptions.isSteadySince(time)
  }

  /** Checks a delivery against the one before it in the same lineage. */
  #checkSequence(previous: Delivery, delivery: Delivery): void {
    const run = this.#run
    const { member, position, missed, lineage } = delivery
    const expected = previous.endedAt === Infinity || previous.throws > 0 ? previous.position : previous.position + 1
    const text = `${member.name} got position ${position} of ${this.name} with ${missed} missed, after ${previous.member.name} got ${previous.position}`
    const isCalm = this.#isUndisturbedSince(previous.at - 1_000 - run.interruptions.slackMs) && previous.at > this.#seeksUntil
    if (member !== previous.member) run.count('cursors handed over')
    // A holder that has lost its lease may still deliver, so only the highest position is a limit after a fault.
    const limit = isCalm ? expected : Math.max(expected, this.#reached.get(lineage) ?? 0)
    if (position - missed > limit && !run.interruptions.hasForkedSince(previous.at)) run.violate('consumers-skip-nothing', text)
    if (position < expected) {
      if (isCalm) run.violate('repeats-have-reasons', text)
      if (previous.at > this.#seeksUntil) run.count('deliveries repeated after a fault')
    }
    if (position !== previous.position || previous.throws === 0 || member !== previous.member) return
    delivery.throws = previous.throws
    run.count('deliveries after a throw')
  }
}
