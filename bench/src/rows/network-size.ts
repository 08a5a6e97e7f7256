import { createTicket, type Network, networkOn } from '@mosaik/node'
import { type SimWorld, simWorld } from '@mosaik/node/testing'
import { figure } from '../stats.ts'
import { type Bench, progress } from '../table.ts'

const SIZES = [30, 100, 300]
/** The time in which every node renews its entry once. */
const RENEWAL_MS = 150_000
const WAVES = { count: 10, startMs: 2_000, overlapMs: 3_000, restMs: 25_000 }

const LONGEST_WAIT_MS = 300_000

/** The duration of a situation, and the bytes that were sent in it. */
interface Traffic {
  readonly ms: number
  /** The mean of the nodes other than the bootstrap node. */
  readonly ordinary: number
  readonly bootstrap: number
}

/** Whole nodes in the simulated world that join through the first one, with a count of the bytes that they send. */
class MeteredNetwork {
  readonly world: SimWorld = simWorld({ seed: 1, latency: { min: 0.2, max: 2 }, traceLines: 0 })
  readonly nodes: Network[] = []
  #sent = { ordinary: 0, bootstrap: 0 }
  #started = 0

  constructor() {
    // The world reports each delivered packet to its trace.
    const note = ({ from, size }: { from: string; size: number }): void =>
      void (this.#sent[from === '0' ? 'bootstrap' : 'ordinary'] += size)
    Object.assign(this.world.trace, { note, fold() {} })
  }

  async start(count: number, everyMs: number): Promise<void> {
    for (let n = 0; n < count; n++) {
      if (n > 0) await this.world.run(everyMs)
      const endpoint = await this.world.endpoint('bench', { label: String(this.#started++), logger: false })
      this.nodes.push(await networkOn(endpoint, { discovery: { bootstrap: this.nodes[0]?.local.addresses ?? [] } }))
    }
  }

  /** Runs until `holds` has been true for each node. The result is up to 2 ms or 5 % late. */
  async until(holds: (node: Network) => boolean): Promise<void> {
    const began = this.world.now
    for (let left = this.nodes; (left = left.filter((node) => !holds(node))).length > 0;) {
      if (this.world.now - began > LONGEST_WAIT_MS) throw new Error(`${left.length} nodes are still behind after ${LONGEST_WAIT_MS} ms`)
      await this.world.run(Math.max(2, Math.floor((this.world.now - began) / 20)))
    }
  }

  /** Runs until each node lists all others as reachable. */
  whole(): Promise<void> {
    return this.until(({ discovery }) => {
      const catalog = discovery.catalog.value
      return catalog.size === this.nodes.length - 1 && Iterator.from(catalog).every((entry) => entry.unreachableSince === undefined)
    })
  }

  /** The bytes also include the next `afterMs`, in which connections settle. */
  async measure(situation: () => Promise<unknown>, afterMs = 0): Promise<Traffic> {
    const [sent, began] = [(this.#sent = { ordinary: 0, bootstrap: 0 }), this.world.now]
    await situation()
    const ms = this.world.now - began
    await this.world.run(afterMs)
    return { ms, ordinary: sent.ordinary / (this.nodes.length - 1), bootstrap: sent.bootstrap }
  }
}

type Cell = readonly [row: string, value: number]

function once(what: string, { ms, ordinary, bootstrap }: Traffic): Cell[] {
  return [
    [`**${what}**, s`, ms / 1_000],
    ['an ordinary node sends, bytes', ordinary],
    ['the bootstrap node sends, bytes', bootstrap],
  ]
}

function steadily(what: string, { ms, ordinary, bootstrap }: Traffic): Cell[] {
  return [
    [`**${what}**: an ordinary node sends, kB/s`, ordinary / ms],
    ['the bootstrap node sends, kB/s', bootstrap / ms],
  ]
}

async function change(network: MeteredNetwork): Promise<void> {
  const author = network.nodes[network.nodes.length >> 1] as Network
  author.discovery.addTicket(createTicket('quote', new Uint8Array(6_000)))
  await network.until((node) => node === author || node.discovery.catalog.value.get(author.local.id)?.tickets.length === 1)
}

async function crash(network: MeteredNetwork): Promise<void> {
  const victim = network.nodes.pop() as Network
  network.world.vanish(victim)
  await network.until(({ discovery }) => discovery.catalog.value.get(victim.local.id)?.unreachableSince !== undefined)
}

async function release(network: MeteredNetwork): Promise<void> {
  const { world, nodes } = network
  const size = Math.floor(nodes.length / WAVES.count)
  for (let wave = 0; wave < WAVES.count; wave++) {
    await network.start(size, WAVES.startMs / size)
    await world.run(WAVES.overlapMs)
    await world.run(Promise.all(nodes.splice(1, size).map((node) => node.close())))
    await world.run(WAVES.restMs)
  }
  await network.whole()
}

async function* situations(size: number): AsyncGenerator<Cell> {
  const network = new MeteredNetwork()
  const { world, nodes } = network
  const grow = (count: number): Promise<void> => network.start(count, 10).then(() => network.whole())
  yield* once('a cold start, until all know all', await network.measure(() => grow(size), 60_000))
  yield* steadily('idle', await network.measure(() => world.run(RENEWAL_MS)))
  yield* once('a join, until all know all', await network.measure(() => grow(1), 1_000))
  yield* once('a change of an entry of 6 kB reaches all', await network.measure(() => change(network)))
  world.partition(nodes.slice(0, size / 2))
  await world.run('60s')
  world.heal()
  yield* once('a partition heals', await network.measure(() => network.whole()))
  await world.run('10s')
  yield* steadily('a release', await network.measure(() => release(network)))
  yield* once('a crash is known to all', await network.measure(() => crash(network)))
}

function sizeOf(rows: string): number {
  const size = Number(rows)
  if (Number.isInteger(size) && size >= 10) return size
  throw new Error(`--rows is '${rows}'; for this table, it must be a number of nodes, and at least 10`)
}

export const networkSize: Bench = {
  title: 'Network size, simulated',
  async run(settings) {
    const sizes = settings.rows === '' ? SIZES : [sizeOf(settings.rows)]
    const rows: string[][] = []
    for (const size of sizes) {
      let row = 0
      for await (const [name, value] of situations(size)) {
        progress(`  ${size} nodes: ${name} ${figure(value)}`)
        ;(rows[row++] ??= [name]).push(figure(value))
      }
    }
    return { title: this.title, head: ['nodes', ...sizes.map(String)], rows }
  },
}
