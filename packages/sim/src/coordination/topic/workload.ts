import { defineTopic, MosaikError, type TopicWriter } from '@mosaik/node'
import type { Opener } from '../../form.ts'
import type { KindWorkload } from '../harness/cluster.ts'
import { HoldingOracle } from '../harness/holdings.ts'
import type { CoordinationWorld } from '../harness/run-seed.ts'
import { playLargeAppends } from './burst.ts'
import { CursorOracle } from './cursor-oracle.ts'
import { LogOracle, type TopicMember, type TopicRetention } from './log-oracle.ts'
import { TOPIC_COUNTS, TOPIC_RULES, type TopicRun } from './rules.ts'

/** Every process appends, reads the whole log, and stands by for two cursors. */
class TopicWorkload implements KindWorkload<TopicWriter<number>> {
  readonly #run: TopicRun
  readonly #retention: TopicRetention
  readonly #log: LogOracle
  readonly #holdings: HoldingOracle
  readonly #cursors: readonly CursorOracle[]

  constructor(run: TopicRun) {
    this.#run = run
    this.#retention = run.draw.pick([{}, {}, { entries: 20 }, { age: 3_000 }, { age: 25_000 }])
    this.#log = new LogOracle(run, this.#retention)
    this.#holdings = new HoldingOracle(run)
    this.#cursors = ['quick', 'slow'].map((name) => new CursorOracle(run, name, this.#log))
    run.log(`retention: ${JSON.stringify(this.#retention)}`)
  }

  open(open: Opener, copy: boolean): TopicWriter<number> {
    return open(defineTopic<number>('topic', undefined, { retention: this.#retention }), { copy })
  }

  start(member: TopicMember): void {
    const { draw } = member
    member.repeat(1_200, () => Promise.all(Array.from({ length: draw.pick([1, 1, 4]) }, () => this.#append(member))))
    if (!member.hasCopy) return
    member.spawn(() => this.#read(member))
    for (const cursor of this.#cursors) this.#consume(member, cursor)
    member.spawn(async () => {
      await member.sleep(draw.around(200_000))
      if (member.isRunning && this.#run.isWorking) await (this.#cursors[0] as CursorOracle).rewind(member)
    })
  }

  check(members: readonly TopicMember[]): void {
    const reader = members.find(({ isServed }) => isServed)
    this.#holdings.check()
    if (reader === undefined) return
    this.#log.check(reader)
    for (const cursor of this.#cursors) cursor.check(reader, members)
  }

  unfinished({ handle, name, hasCopy }: TopicMember): string | undefined {
    if (!hasCopy) return undefined
    const behind = this.#cursors.find((cursor) => Math.max(handle.cursors.get(cursor.name) ?? 0, handle.start) < handle.end)
    return behind && `on ${name}, the cursor ${behind.name} is at ${handle.cursors.get(behind.name)}, and the log ends at ${handle.end}`
  }

  stateOf(handle: TopicWriter<number>): unknown {
    return [handle.start, handle.end, [...handle.snapshot()], [...handle.cursors].sort(([a], [b]) => a.localeCompare(b))]
  }

  conclude({ handle }: TopicMember): void {
    const values = [...handle.snapshot()]
    this.#log.conclude(values)
    for (const cursor of this.#cursors) cursor.conclude(values)
  }

  async finale(members: readonly TopicMember[]): Promise<void> {
    if (this.#run.hasLargeAppends) await playLargeAppends(this.#run, members)
  }

  /** Appends a new value. A value with an id is sometimes appended again, as a client does that retries. */
  async #append(member: TopicMember): Promise<void> {
    const { handle, draw } = member
    const append = this.#log.appending(draw.chance(0.4), draw.chance(0.15))
    const { value, id } = append
    const { lineage } = member
    const end = await member.call(`append(${value}, ${id})`, () => handle.append(value, id === undefined ? {} : { id }))
    this.#log.appended(append, end.type)
    if (end.type === 'returned' && member.lineage === lineage) this.#log.saw(member, end.value.result, value)
  }

  async #read(member: TopicMember): Promise<void> {
    const run = this.#run
    while (member.isRunning) {
      const beganAt = run.now
      let next: number | undefined
      try {
        for await (const { position, value, missed } of member.handle.read()) {
          if (next !== undefined && position - missed !== next)
            run.violate('reads-have-no-gaps', `${member.name} expected position ${next}, but read ${position} with ${missed} missed`)
          next = position + 1
          this.#log.saw(member, position, value)
        }
        if (member.isRunning) run.violate('reads-have-no-gaps', `the read on ${member.name} has ended before its collection`)
        return
      } catch (error) {
        if (!MosaikError.is(error, 'ERR_SUPERSEDED')) throw error
        run.count('reads superseded')
        await member.sleep(1)
        if (member.mergedAt < beganAt && !run.interruptions.hasForkedSince(beganAt))
          run.violate('reads-have-no-gaps', `the read on ${member.name} was superseded without a merge`)
      }
    }
  }

  /** Consumes a cursor. Now and then the consumer closes and stands by again, which hands the cursor to another one. */
  #consume(member: TopicMember, cursor: CursorOracle): void {
    const { handle, draw } = member
    const begin = (): ReturnType<typeof handle.consume> =>
      handle.consume(cursor.name, async (entry) => {
        const holding = { member, names: [`the cursor ${cursor.name}`], signal: entry.signal }
        const delivery = cursor.delivered(member, entry)
        this.#holdings.begin(holding)
        if (cursor.name === 'slow') await member.sleep(draw.around(300))
        const throws = draw.chance(0.01)
        this.#holdings.end(holding)
        cursor.handled(delivery, throws)
        if (throws) throw new Error('the handler fails')
      })
    let loop = begin()
    member.repeat(8_000, async () => {
      await loop.close()
      if (member.isRunning) loop = begin()
    })
  }
}

export const TOPIC_WORLD: CoordinationWorld<keyof typeof TOPIC_RULES, (typeof TOPIC_COUNTS)[number]> = {
  name: 'topic',
  rules: TOPIC_RULES,
  counts: TOPIC_COUNTS,
  createWorkload: (run) => new TopicWorkload(run),
}
