// Reads BullMQ's Map as docs/protocol/bullmq.md describes it. It shares no code with the adapter.

interface Job {
  readonly id: string
  readonly uid: string
  readonly state: string
  readonly at: number
  readonly turn: number
  readonly scheduler?: string
  readonly edges?: Readonly<Record<string, number>>
}

interface Head {
  readonly write: string
  readonly turn: number
  readonly lastId: number
  readonly events: number
  readonly counts: Readonly<Record<string, number>>
  readonly repair?: unknown
}

/** The entries of one queue. */
export class StoredQueue {
  readonly head: Head | undefined
  readonly jobs: readonly Job[]
  readonly #tables: ReadonlyMap<string, readonly { readonly parts: readonly string[]; readonly text: string }[]>

  constructor(entries: Iterable<readonly [string, string]>) {
    const all = Array.from(entries, ([key, text]) => ({ parts: key.split('/').map(decodeURIComponent), text }))
    this.#tables = Map.groupBy(all, ({ parts }) => parts[1] as string)
    this.head = this.values<Head>('head')[0]
    this.jobs = this.values<Job>('job')
  }

  /** Whether a merge has changed the queue, and its repair is not over. */
  get awaitsRepair(): boolean {
    return this.head?.repair !== undefined || this.#rows('marker').join() !== (this.head === undefined ? '' : `${this.head.write} `)
  }

  values<T>(table: string): T[] {
    return (this.#tables.get(table) ?? []).map(({ text }) => JSON.parse(text) as T)
  }

  /** Returns how the derived entries differ from what the facts give, if they do. */
  inconsistency(): string | undefined {
    const { head, jobs } = this
    if (head === undefined) return undefined
    const partsOf = (table: string): (readonly string[])[] => (this.#tables.get(table) ?? []).map(({ parts }) => parts.slice(2))
    const tally = (names: readonly string[]): string[] => Array.from(Map.groupBy(names, String), ([name, all]) => `${name} ${all.length}`)
    const counted = (counts: Job['edges'], of: string = ''): string[] =>
      Object.entries(counts ?? {}).flatMap(([name, count]) => (count === 0 ? [] : `${of}${name} ${count}`))
    const inOrder = jobs.toSorted(
      (a, b) => (a.state < b.state ? -1 : Number(a.state > b.state)) || a.at - b.at || a.turn - b.turn || (a.uid < b.uid ? -1 : 1),
    )
    const places = (this.#tables.get('place') ?? []).map(({ parts, text }) => `${parts[2]} ${text}`)
    const comparisons: Record<string, [stored: unknown[], rebuilt: unknown[]]> = {
      ids: [this.#rows('id').sort(), jobs.map(({ id, uid }) => `${id} ${uid}`).sort()],
      bodies: [partsOf('body').flat().sort(), jobs.map(({ uid }) => uid).sort()],
      places: [places, inOrder.map(({ state, uid }) => `${state} ${uid}`)],
      counts: [counted(head.counts).sort(), tally(jobs.map(({ state }) => state)).sort()],
      edges: [
        jobs.flatMap(({ uid, edges }) => counted(edges, `${uid} `)).sort(),
        tally(partsOf('edge').map(([uid, kind]) => `${uid} ${kind}`)).sort(),
      ],
      'logs without a job': [partsOf('log').filter(([owner]) => !jobs.some(({ uid }) => uid === owner)), []],
      'jobs ahead of the counters': [jobs.filter(({ id, turn }) => Number(id) > head.lastId || Math.abs(turn) > head.turn), []],
      events: [[head.events], [this.values<unknown[]>('event').flat().length]],
    }
    const texts = Object.entries(comparisons).map(([name, lists]) => [name, ...lists.map((list) => JSON.stringify(list))])
    const [name, stored, rebuilt] = texts.find(([, a, b]) => a !== b) ?? []
    return name && `its ${name} are ${stored}, and a rebuild gives ${rebuilt}`
  }

  #rows(table: string): string[] {
    return (this.#tables.get(table) ?? []).map(({ parts, text }) => `${parts[2]} ${text}`)
  }
}
