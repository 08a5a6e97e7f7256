import { uniqueId } from '@mosaik/core'
import { type Consumer, definePubSub, defineStream } from '@mosaik/node'
import { createPass, passValidator } from '../network/actors/pass.ts'
import type { RunOptions, SeedOutcome } from '../outcome.ts'
import { canConnect, FirewallRun, type SiteNode } from './run.ts'

/** Time that a subscription may take to start, with or without a firewall, ms. */
const CONNECT_MS = 2_000
const SEND_MS = 500
const SCRIPT_ITEMS = 20
const PASS = createPass('never')

const Readings = defineStream<number>('readings')
const Prices = defineStream<number>('prices')
const News = definePubSub<number>('news')

/** A node that consumes both streams, and listens to the news. */
interface Reader {
  readonly node: SiteNode
  readonly readings: Consumer<number>
  readonly received: Set<number>
  /** The items that the reader must receive or count, each with its producer. */
  readonly owed: Map<number, SiteNode>
  /** Time since which the producers of `Readings` admit the node. */
  admittedAt: number
}

/** Plays producers, scripts and publishers among firewalls, while consumers come, go, and lose their admission. */
export function runFirewalledStreams(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  const run = new FirewallRun(`network ${seed}`, options)
  return run.play('network', seed, [`firewalls that ${run.rejects ? 'reject' : 'drop'} dials`], () => new StreamSite(run).play())
}

class StreamSite {
  readonly #run: FirewallRun
  readonly #readers: Reader[] = []
  readonly #sensors: SiteNode[] = []
  #items = 0

  constructor(run: FirewallRun) {
    this.#run = run
  }

  async play(): Promise<number> {
    const run = this.#run
    const { draw } = run
    const nodes = await run.launch(draw.pick([24, 24, 44]))
    const sensors = nodes.slice(0, 4)
    const others = nodes.slice(4)
    const count = nodes.length > 40 ? others.length - 2 : draw.int(3, 10)
    for (const node of others.splice(0, count)) this.#read(node)
    await run.pass(CONNECT_MS)
    for (const node of sensors) this.#sense(node)
    const episodes = [() => this.#script(), () => this.#lapse(), () => this.#replace(), () => this.#break(), () => this.#join(others)]
    for (const episode of [...draw.some(episodes, 3), () => this.#script()]) {
      await run.pass(draw.int(5_000, 20_000))
      await episode()
    }
    await run.pass(30_000)
    await Promise.all(this.#sensors.map(async ({ network }) => network.streams.producer(Readings)?.close()))
    await run.pass(CONNECT_MS)
    for (const reader of this.#readers) this.#judge(reader)
    return 0
  }

  #read(node: SiteNode): void {
    const { streams, discovery } = node.network
    const readings = streams.consume(Readings)
    const prices = streams.consume(Prices)
    const reader: Reader = { node, readings, received: new Set(), owed: new Map(), admittedAt: this.#run.now }
    node.mayWarn = node.isFirewalled // some sensors are behind firewalls too
    discovery.addTicket(PASS)
    for (const consumer of [readings, prices]) void this.#drain(consumer, reader).catch(this.#run.surprise)
    if (this.#listens(node)) streams.pubSub(News).subscribe('news', (item) => reader.received.add(item))
    this.#readers.push(reader)
  }

  /** All nodes of a `pubSub` connect to each other, so only a few listen. */
  #listens(node: SiteNode): boolean {
    return !node.isFirewalled && uniqueId(node.id) < '8'
  }

  async #drain(consumer: Consumer<number>, { received }: Reader): Promise<void> {
    for await (const item of consumer) received.add(item)
  }

  /** Starts a producer that keeps sending, and admits only nodes with a pass. */
  #sense(node: SiteNode): void {
    const run = this.#run
    const producer = node.network.streams.produce(Readings, { lagging: 'drop', requireTicket: passValidator })
    const from = run.now + CONNECT_MS
    node.mayWarn = node.isFirewalled
    this.#sensors.push(node)
    run.every(SEND_MS, () => {
      const item = this.#items++
      if (run.now < from || !producer.trySend(item).ok) return
      for (const reader of this.#readers) if (run.now - reader.admittedAt >= CONNECT_MS) this.#owe(reader, item, node)
    })
  }

  #owe(reader: Reader, item: number, producer: SiteNode): void {
    if (canConnect(reader.node, producer)) reader.owed.set(item, producer)
  }

  /** A new node sends or publishes at once, and exits. */
  async #script(): Promise<void> {
    const run = this.#run
    const node = await run.start('script', run.draw.chance(0.8))
    const items = Array.from({ length: SCRIPT_ITEMS }, () => this.#items++)
    const publishes = run.draw.chance(0.3)
    const readers = this.#readers.filter((reader) => !publishes || this.#listens(reader.node))
    node.mayWarn = readers.some((reader) => !canConnect(reader.node, node))
    if (publishes) for (const item of items) node.network.streams.pubSub(News).publish('news', item)
    else {
      const producer = node.network.streams.produce(Prices, { lagging: 'wait' })
      const sent = Promise.all(items.map((item) => producer.send(item))).then(() => producer.flush())
      await Promise.race([sent, run.pass(10_000)])
    }
    await node.network.close()
    for (const reader of readers) for (const item of items) this.#owe(reader, item, node)
  }

  /** A reader is refused until its connections have been released. */
  async #lapse(): Promise<void> {
    const run = this.#run
    const reader = run.draw.pick(this.#readers.filter(({ node }) => !node.isFirewalled))
    const { discovery } = reader.node.network
    run.log(`${reader.node.name} loses its admission`)
    reader.admittedAt = Infinity
    reader.node.mayWarn = true
    await run.pass(CONNECT_MS)
    discovery.removeTicket(PASS.id)
    await run.pass(run.draw.pick([20_000, 120_000]))
    discovery.addTicket(PASS)
    reader.admittedAt = run.now
  }

  async #replace(): Promise<void> {
    const run = this.#run
    const [reader] = this.#readers.splice(run.draw.int(0, this.#readers.length - 1), 1) as [Reader]
    await run.pass(CONNECT_MS)
    this.#judge(reader)
    await reader.node.network.close()
    this.#read(await run.start('reader', reader.node.isFirewalled))
    run.count('replacements')
  }

  async #break(): Promise<void> {
    const run = this.#run
    const sensor = run.draw.pick(this.#sensors)
    const { node } = run.draw.pick(this.#readers)
    run.log(`break the connection of ${sensor.name} and ${node.name}`)
    sensor.mayWarn = node.mayWarn = true // of the items that they count as dropped
    run.world.breakConnection(sensor.network.discovery.endpoint, node.network.discovery.endpoint)
    await run.pass(30_000)
  }

  async #join(nodes: readonly SiteNode[]): Promise<void> {
    for (const node of nodes.slice(0, 4)) this.#read(node)
  }

  #judge({ node, owed, received, readings }: Reader): void {
    const lost = [...owed].filter(([item]) => !received.has(item))
    const { dropped } = readings.stats
    const ofScripts = lost.filter(([, producer]) => !this.#sensors.includes(producer))
    const [, producer] = ofScripts[0] ?? (lost.length > dropped ? lost[0] : undefined) ?? []
    if (producer !== undefined)
      this.#run.violate('one-side-is-enough', `${node.name} lacks ${lost.length} items, some of ${producer.name}, and counts ${dropped}`)
    this.#run.count('deliveries through a firewall', [...owed.values()].filter(({ isFirewalled }) => isFirewalled).length - lost.length)
  }
}
