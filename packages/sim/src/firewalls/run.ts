import { format } from 'node:util'
import { type Endpoint, MosaikError, type PeerId, sleep } from '@mosaik/core'
import { simWorld, type SimWorld } from '@mosaik/core/testing'
import { type Network, networkOn } from '@mosaik/node'
import { createDraw, type Draw } from '../draw.ts'
import type { RunOptions } from '../outcome.ts'
import { RuledRun } from '../ruled-run.ts'

const STORY_LINES = 40
const TRACE_LINES = 25
/** Time after which a dial fails if the firewall drops it, ms. */
const DIAL_MS = 5_000

/** The warning of a consumer that has started before any script. */
const NO_PRODUCER = /^the consumer of prices has found no producer/

const FIREWALL_RULES = {
  'one-side-is-enough':
    'if either of two running nodes can dial the other, nothing between them is lost uncounted that a node without a firewall would have received (docs/networking.md)',
  'ordinary-calls-succeed': 'a call that any handler may take does not fail for a handler that cannot be dialled (FunctionCaller.call)',
  'warnings-have-a-cause': 'a node warns only of a peer that it needs, and if neither of the two can dial (docs/reference/networking.md)',
  'no-surprises': 'calls fail only as their documentation says, no error is logged, and no rejection is unhandled',
} as const

const FIREWALL_COUNTS = ['blocked dials', 'deliveries through a firewall', 'replacements'] as const

export interface SiteNode {
  readonly name: string
  readonly network: Network
  readonly id: PeerId
  /** Whether dials to this node fail. */
  readonly isFirewalled: boolean
  /** Whether the node may warn, because it needs a peer that it cannot connect to. */
  mayWarn: boolean
}

export function canConnect(a: SiteNode, b: SiteNode): boolean {
  return !a.isFirewalled || !b.isFirewalled
}

/** One seed with firewalls: a network with the default timings, which is too large for all nodes to be neighbours. */
export class FirewallRun extends RuledRun<keyof typeof FIREWALL_RULES, (typeof FIREWALL_COUNTS)[number]> {
  readonly world: SimWorld
  readonly draw: Draw
  /** Whether the firewalls reject a dial at once. Otherwise they drop it. */
  readonly rejects: boolean
  readonly #firewalled = new Set<string>()
  readonly #bootstrap: string[] = []
  #started = 0

  constructor(name: string, options: RunOptions) {
    super({ rules: FIREWALL_RULES, counts: FIREWALL_COUNTS }, STORY_LINES, options)
    this.draw = createDraw(`firewalls ${name}`)
    this.rejects = this.draw.chance(0.3)
    this.world = simWorld({ seed: `firewalls ${name}`, latency: { min: 1, max: this.draw.pick([2, 10, 30]) }, traceLines: TRACE_LINES })
  }

  /** Starts the bootstrap node and `count` others, and returns those. Each second one is behind a firewall. */
  async launch(count: number): Promise<SiteNode[]> {
    this.#bootstrap.push(...(await this.start('bootstrap', false)).network.local.addresses)
    const nodes: SiteNode[] = []
    for (let i = 0; i < count; i++) {
      nodes.push(await this.start('node', i % 2 === 1))
      await this.pass(100)
    }
    await this.pass(45_000)
    return nodes
  }

  async start(role: string, isFirewalled: boolean): Promise<SiteNode> {
    const name = `${role}${this.#started++}${isFirewalled ? ' (firewalled)' : ''}`
    const logger = {
      debug: () => {},
      info: () => {},
      warn: (...words: unknown[]) => {
        if (!node.mayWarn && !NO_PRODUCER.test(format(...words)))
          this.violate('warnings-have-a-cause', `${name} warned: ${format(...words)}`)
      },
      error: (...words: unknown[]) => this.violate('no-surprises', `${name} logged: ${format(...words)}`),
    }
    const endpoint = await this.world.endpoint('site', { logger })
    if (isFirewalled) this.#firewalled.add(endpoint.id)
    this.#guard(endpoint)
    const network = await networkOn(endpoint, { discovery: { bootstrap: [...this.#bootstrap] } })
    const node: SiteNode = { name, network, id: endpoint.id, isFirewalled, mayWarn: false }
    this.log(`start ${name}`)
    return node
  }

  #guard(endpoint: Endpoint): void {
    const open = endpoint.open.bind(endpoint)
    const connect = endpoint.connect.bind(endpoint)
    endpoint.open = (to, protocol, options) => this.#cross(endpoint, to, options?.signal).then(() => open(to, protocol, options))
    endpoint.connect = (to, options) => this.#cross(endpoint, to, options?.signal).then(() => connect(to, options))
  }

  /** Rejects if a firewall stops a dial. As in a real node, a pending dial succeeds when the peer's own dial arrives. */
  async #cross({ connections, clock }: Endpoint, to: string, signal: AbortSignal | undefined): Promise<void> {
    const peer = to.split('/').at(-1) as PeerId
    if (!this.#firewalled.has(peer) || connections.value.has(peer)) return
    this.count('blocked dials')
    const ending = new AbortController()
    const within = { signal: signal === undefined ? ending.signal : AbortSignal.any([signal, ending.signal]) }
    const arrival = connections.until((peers) => peers.has(peer), within)
    await Promise.race([arrival, sleep(clock, this.rejects ? 1 : DIAL_MS, within)]).finally(() => ending.abort())
    if (!connections.value.has(peer)) throw new MosaikError('ERR_UNREACHABLE', `a firewall has stopped the dial of ${peer}`)
  }
}
