import { format } from 'node:util'
import type { Network } from '@mosaik/node'
import { type SimNodeOptions, type SimWorld, simWorld } from '@mosaik/node/testing'

export interface Service {
  readonly world: SimWorld
  readonly nodes: readonly Network[]
  /** The warnings and errors of all nodes. */
  readonly logged: readonly string[]
  pass(ms: number): Promise<void>
  /** Starts a further node, and does not wait for it. */
  start(options: SimNodeOptions): Promise<Network>
}

/** Returns a test that runs `body` on simulated replicas with the database `app`. */
export function onService(
  options: SimNodeOptions & { replicas: number },
  body: (service: Service) => Promise<void>,
  latency = { min: 0.2, max: 1 },
): () => Promise<void> {
  return async () => {
    await using world = simWorld({ seed: 1, latency })
    const [nodes, logged]: [Network[], string[]] = [[], []]
    const note = (...parts: unknown[]): void => void logged.push(format(...parts))
    const logger = { debug() {}, info() {}, warn: note, error: note }
    const start = (own: SimNodeOptions) => world.node('app', { ...own, logger, bootstrap: nodes[0]?.local.addresses ?? [] })
    while (nodes.length < options.replicas) nodes.push(await start(options))
    await world.run(Promise.all(nodes.map((node) => node.database('app').ready())))
    await world.run(() =>
      body({ world, nodes, logged, start, pass: (ms) => new Promise((resolve) => void world.clock.after(ms, resolve)) }),
    )
  }
}
