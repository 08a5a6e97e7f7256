import { type Clock, mapWatch, MosaikError } from '@mosaik/core'
import { type Database, defineLocks, defineMap, defineTopic, defineWorkQueue, type MapWriter, type WriterOf } from '@mosaik/node'
import type { Draw } from './draw.ts'

/** The promises that relate two calls. Each holds within a lineage, on replicas and on clients. */
export const RELATED_RULES = {
  'handlers-see-their-rows': 'a handler reads all that was written with its job or entry (docs/reference/databases.md)',
  'holders-see-earlier-holders': "a holder's plain reads include all that earlier holders wrote (docs/reference/databases.md)",
  'writers-see-their-writes': 'a write resolves when its own node can read it (docs/consistency.md)',
  'strong-reads-see-all': 'a strong read sees every write that has resolved on any node (docs/consistency.md)',
  'abandoned-calls-are-settled': 'after ERR_UNKNOWN or an abort, a strong read on the same node is final (docs/consistency.md)',
  'consumers-continue': 'a consumer continues at or before the first entry that no handler has finished (TopicWriter.consume)',
  'clients-are-current': 'a client that is far behind, or has slept, is not online (docs/consistency.md)',
} as const

export const RELATED_COUNTS = ['reads of handlers', 'reads of holders', 'abandoned calls that had not applied'] as const

const Rows = defineMap<number, Uint8Array>('related rows')
const Catalog = defineMap<number, Uint8Array>('related catalog')
const Jobs = defineWorkQueue<number>('related jobs', {}, { attempts: 1_000, backoff: { initial: 100, max: 100 } })
const Entries = defineTopic<number>('related entries')
const Turns = defineLocks('related turns')
const EMPTY = new Uint8Array()
/** Age from which a client that is online must have a write, ms: 10 s, and the time for noticing a failure. */
const CURRENT_MS = 14_000
const EXPECTED = /^ERR_(?:OFFLINE|UNKNOWN|SUPERSEDED|CLOSED|LEASE_LOST|TIMEOUT|STORAGE|GROUP_FAILED)$/

interface RelatedRun {
  readonly now: number
  readonly world: { readonly clock: Pick<Clock, 'after'> }
  violate(rule: keyof typeof RELATED_RULES, what: string): void
  count(what: (typeof RELATED_COUNTS)[number]): void
  readonly interruptions?: { waitBehind(write: Promise<unknown>, writer: string): void }
}

interface Participant {
  readonly name: string
  readonly db: Database
  readonly isClient: boolean
  readonly hasCopy: boolean
  isRunning(): boolean
}

interface Program extends Participant {
  readonly rows: MapWriter<number, Uint8Array>
  /** A large copy that the program has opened before it placed the rows above `after`. */
  catalog?: { readonly handle: MapWriter<number, Uint8Array>; readonly after: number } | undefined
}

interface Written {
  readonly id: number
  readonly lineage: string | undefined
  readonly at: number
  /** The token of the lock under which the row was written. */
  readonly token: number | undefined
}

/**
 * A program that relies on the order of two calls, and its oracle. It shares a database with a world's own collections.
 * As in the recommended deployment, it has no copy of its queue, and starts its handlers before it is ready.
 */
export class RelatedCalls {
  readonly #run: RelatedRun
  readonly #draw: Draw
  readonly #pauseMs: number
  readonly #written: Written[] = []
  /** The rows whose abandoned write a strong read has not found. */
  readonly #absent = new Map<number, { readonly caller: string; readonly lineage: string | undefined }>()
  /** For each lineage, the highest position that a consumer has received. */
  readonly #consumed = new Map<string | undefined, number>()
  /** Whether the next client with a copy will open a large one while jobs arrive. */
  #loadsCatalog: boolean
  /** Number of times that a node has moved to another lineage. A merge may add any call, and moves a topic's entries. */
  #moves = 0
  #ids = 0
  #isStopped = false

  constructor(run: RelatedRun, draw: Draw, pauseMs: number) {
    this.#run = run
    this.#draw = draw
    this.#pauseMs = pauseMs
    this.#loadsCatalog = draw.chance(0.2)
  }

  /** Follows the lineage of a node. Every replica must be watched, also one that does not run the program. */
  watch({ group }: Database): void {
    let { lineage } = group
    mapWatch(group.position, () => {
      if (lineage !== undefined && lineage !== group.lineage) {
        this.#moves++
        this.#absent.clear()
        this.#consumed.clear()
      }
      lineage = group.lineage
    })
  }

  /** Runs the program on a node. An unexpected error is an unhandled rejection. */
  join(participant: Participant): void {
    const { db, hasCopy } = participant
    const program = { ...participant, rows: db.writer(Rows, { copy: hasCopy }) as Program['rows'] }
    const [jobs, entries] = [db.writer(Jobs, { copy: false }), db.writer(Entries, { copy: hasCopy }) as WriterOf<typeof Entries>]
    const place = async (): Promise<void> => {
      const id = ++this.#ids
      const { version } = await db.transaction((tx) => {
        tx.in(program.rows).insert(id, EMPTY)
        tx.in(jobs).add(id)
        tx.in(entries).append(id)
      })
      this.#acknowledge(program, id, version.lineage, undefined)
    }
    void this.#repeat(program, this.#pauseMs, place)
    void this.#repeat(program, this.#pauseMs, () => this.#abandon(program))
    if (!hasCopy) return
    const turns = db.writer(Turns)
    jobs.work(({ data }) => this.#handle(program, data))
    entries.consume('cursor', ({ value, position }) => this.#consume(program, value, position))
    void this.#repeat(program, 3 * this.#pauseMs, () => this.#takeTurn(program, turns))
    // The check also runs while the process is paused, because a program that wakes may run before any timer does.
    void this.#repeat(program, 150, async () => this.#checkCopy(program), this.#run.world.clock)
    if (program.isClient && this.#loadsCatalog) void this.#repeat(program, this.#pauseMs, () => this.#loadCatalog(program, place))
  }

  stop(): void {
    this.#isStopped = true
  }

  async #repeat(
    program: Program,
    pauseMs: number,
    step: () => Promise<void>,
    clock: Pick<Clock, 'after'> = program.db.endpoint.clock,
  ): Promise<void> {
    for (;;) {
      await new Promise<void>((resolve) => void clock.after(this.#draw.float(0, 2 * pauseMs), resolve))
      if (this.#isStopped || !program.isRunning()) return
      await step().catch((error: unknown) => {
        if (!MosaikError.is(error) || !EXPECTED.test(error.code)) throw error
      })
    }
  }

  #expectRow(program: Program, id: number, rule: keyof typeof RELATED_RULES): void {
    if (!program.isRunning()) return
    try {
      if (!program.rows.has(id)) this.#run.violate(rule, `${program.name} lacks row ${id}`)
    } catch (error) {
      this.#run.violate(rule, `${program.name} cannot read row ${id}: ${String(error)}`)
    }
  }

  #acknowledge(program: Program, id: number, lineage: string | undefined, token: number | undefined): void {
    this.#written.push({ id, lineage, token, at: this.#run.now })
    if (program.hasCopy && lineage === program.db.group.lineage) this.#expectRow(program, id, 'writers-see-their-writes')
  }

  #lastWritten({ db }: Program, fits: (written: Written) => boolean): Written | undefined {
    return this.#written.findLast((written) => written.lineage === db.group.lineage && fits(written))
  }

  #handle(program: Program, id: number): void {
    this.#run.count('reads of handlers')
    this.#expectRow(program, id, 'handlers-see-their-rows')
    try {
      if (program.catalog !== undefined && id > program.catalog.after) program.catalog.handle.has(0)
    } catch (error) {
      this.#run.violate('handlers-see-their-rows', `a handler on ${program.name} cannot read an open copy: ${String(error)}`)
    }
  }

  async #loadCatalog(program: Program, place: () => Promise<void>): Promise<void> {
    if (!this.#loadsCatalog) return
    this.#loadsCatalog = false
    const { db } = program
    const write = db.writer(Catalog, { copy: false }).extend(Array.from({ length: 40 }, (_, i) => [i, new Uint8Array(100_000)] as const))
    this.#run.interruptions?.waitBehind(write, program.name)
    await write
    program.catalog = { handle: db.writer(Catalog), after: this.#ids }
    await Promise.all([place(), place(), program.catalog.handle.clear()])
  }

  #consume(program: Program, id: number, position: number): void {
    const { lineage } = program.db.group
    const highest = this.#consumed.get(lineage) ?? position
    if (position > highest + 1) this.#run.violate('consumers-continue', `${program.name} gets position ${position} after ${highest}`)
    if (this.#moves === 0) this.#consumed.set(lineage, Math.max(highest, position))
    this.#handle(program, id)
  }

  async #takeTurn(program: Program, turns: WriterOf<typeof Turns>): Promise<void> {
    await using lock = await turns.acquire('turn', { timeout: 5_000 })
    const earlier = this.#lastWritten(program, ({ token = Infinity }) => token < lock.token)
    if (earlier !== undefined && !lock.signal.aborted) this.#expectRow(program, earlier.id, 'holders-see-earlier-holders')
    this.#run.count('reads of holders')
    const id = ++this.#ids
    const { version } = await program.db.transaction((tx) => {
      tx.holds(lock)
      tx.in(program.rows).insert(id, EMPTY)
    })
    this.#acknowledge(program, id, version.lineage, lock.token)
  }

  /** Gives up a write, by its signal or its timeout, and checks with a strong read as the manual advises. */
  async #abandon(program: Program): Promise<void> {
    const { name, db, rows } = program
    const [id, moves, ms] = [++this.#ids, this.#moves, this.#draw.pick([1, 5, 20, 300, 1_000])]
    const abort = new AbortController()
    db.endpoint.clock.after(ms, () => abort.abort())
    await rows.insert(id, EMPTY, this.#draw.chance(0.5) ? { signal: abort.signal } : { timeout: ms }).catch(() => {})
    const earlier = this.#lastWritten(program, () => true)
    const [own, other] = await Promise.all([rows.fetch(id), earlier && rows.fetch(earlier.id)])
    if (moves !== this.#moves) return
    if (earlier !== undefined && other === undefined) this.#run.violate('strong-reads-see-all', `${name} does not find row ${earlier.id}`)
    if (own !== undefined) return
    this.#absent.set(id, { caller: name, lineage: db.group.lineage })
    this.#run.count('abandoned calls that had not applied')
  }

  #checkCopy(program: Program): void {
    const { name, db, rows, isClient } = program
    if (!rows.isOnline) return
    for (const [id, { caller, lineage }] of this.#absent)
      if (lineage === db.group.lineage && rows.has(id))
        this.#run.violate(
          'abandoned-calls-are-settled',
          `${name} has row ${id}, which ${caller} had abandoned and not found with a strong read`,
        )
    const old = isClient ? this.#lastWritten(program, ({ at }) => at < this.#run.now - CURRENT_MS) : undefined
    if (old !== undefined) this.#expectRow(program, old.id, 'clients-are-current')
  }
}
