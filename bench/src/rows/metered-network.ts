import { type Network, networkOn } from '@mosaik/node'
import { type SimWorld, simWorld } from '@mosaik/node/testing'

const LONGEST_WAIT_MS = 300_000

/** The duration of a situation, and the bytes that were sent in it. */
export interface Traffic {
  readonly ms: number
  /** The mean of the nodes other than the bootstrap node. */
  readonly ordinary: number
  readonly bootstrap: number
}

/** Whole nodes in the simulated world that join through the first one, with a count of the bytes that they send. */
export class MeteredNetwork {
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
