import { defineFunction, type FunctionCaller } from '@mosaik/node'
import type { RunOptions, SeedOutcome } from '../outcome.ts'
import { canConnect, FirewallRun, type SiteNode } from './run.ts'

/** Time from a caller's first need of a handler until the handler has dialled it, ms. A call may fail until then. */
const CONNECT_MS = 35_000
const KEYS = Array.from({ length: 12 }, (_, i) => `key ${i}`)

/** Returns the name of the node that has run it. */
const Status = defineFunction<null, string>('status')

/** A node that makes only one kind of call. */
interface Office {
  readonly node: SiteNode
  readonly caller: FunctionCaller<null, string>
}

/** Plays calls to one peer, to all, by key and to any handler among firewalls, with long pauses and a rollout of the handlers. */
export function runFirewalledCalls(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  const run = new FirewallRun(`functions ${seed}`, options)
  return run.play('functions', seed, [`firewalls that ${run.rejects ? 'reject' : 'drop'} dials`], () => new CallSite(run).play())
}

class CallSite {
  readonly #run: FirewallRun
  readonly #handlers: SiteNode[] = []
  /** The time at which each handler began to serve. */
  readonly #since = new Map<SiteNode, number>()

  constructor(run: FirewallRun) {
    this.#run = run
  }

  async play(): Promise<number> {
    const run = this.#run
    const { draw } = run
    const nodes = await run.launch(draw.int(24, 30))
    for (const node of nodes.splice(0, draw.int(4, 14))) this.#serve(node)
    await run.pass(2_000)
    const [any, named, all, ...rest] = draw.some(nodes, nodes.length).map((node) => this.#open(node)) as [Office, Office, Office]
    const keyed = (rest as Office[]).filter(({ node }) => !node.isFirewalled).slice(0, 2)
    for (const { node } of [named, all]) node.mayWarn = node.isFirewalled
    const from = run.now
    await all.caller.callAll(null)
    for (let round = 0; round < 3; round++) {
      if (round > 0 && draw.chance(0.5)) await this.#replace()
      await Promise.all([this.#callEach(named), this.#callByKeys(keyed), this.#callAny(any)])
      await run.pass(Math.max(draw.pick([5_000, 40_000, 130_000]), from + CONNECT_MS - run.now))
      await this.#callAll(all)
    }
    return 0
  }

  #serve(node: SiteNode): void {
    node.network.functions.serve(Status, () => node.name)
    this.#handlers.push(node)
    this.#since.set(node, this.#run.now)
  }

  #open(node: SiteNode): Office {
    return { node, caller: node.network.functions.caller(Status) }
  }

  async #replace(): Promise<void> {
    const run = this.#run
    const [old] = this.#handlers.splice(run.draw.int(0, this.#handlers.length - 1), 1) as [SiteNode]
    this.#serve(await run.start('handler', old.isFirewalled))
    await run.pass(2_000)
    await old.network.close()
    await run.pass(2_000)
    run.count('replacements')
  }

  async #callAll({ node, caller }: Office): Promise<void> {
    const run = this.#run
    const due = this.#handlers.filter((each) => canConnect(node, each) && run.now - (this.#since.get(each) as number) >= CONNECT_MS)
    const outcomes = await caller.callAll(null)
    for (const handler of due) this.#judge(outcomes.get(handler.id)?.status === 'fulfilled', `callAll of ${node.name}`, handler)
  }

  /** A call that fails is counted, but a patient one must arrive. */
  async #callEach({ node, caller }: Office): Promise<void> {
    const call = async (handler: SiteNode): Promise<void> => {
      const name = await caller.call(null, { peer: handler.id, timeout: CONNECT_MS }).catch(() => undefined)
      this.#judge(name === handler.name, `a call of ${node.name} with peer`, handler)
    }
    await Promise.all(this.#handlers.filter((handler) => canConnect(node, handler)).map(call))
  }

  /** Callers that every handler can dial must agree on the owners of the keys. */
  async #callByKeys(offices: readonly Office[]): Promise<void> {
    const run = this.#run
    const owners = (): Promise<string[]> =>
      Promise.all(
        offices.map(async ({ caller }) => (await Promise.all(KEYS.map((key) => caller.call(null, { key, timeout: '1m' })))).join()),
      )
    await owners()
    await run.pass(CONNECT_MS)
    const seen = new Set(await owners())
    if (seen.size > 1) run.violate('one-side-is-enough', `two callers send the same keys to ${[...seen].join(' and to ')}`)
  }

  async #callAny({ node, caller }: Office): Promise<void> {
    for (let i = 0; i < 10; i++)
      await caller.call(null).catch((error: unknown) => this.#run.violate('ordinary-calls-succeed', `on ${node.name}: ${String(error)}`))
  }

  #judge(hasArrived: boolean, what: string, handler: SiteNode): void {
    if (!hasArrived) this.#run.violate('one-side-is-enough', `${what} has not reached ${handler.name}`)
    else if (handler.isFirewalled) this.#run.count('deliveries through a firewall')
  }
}
