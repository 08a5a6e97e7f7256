import { format } from 'node:util'
import { strictLogger } from '../../../tools/test/strict-logger.ts'
import { fileLog, type Network, type NetworkOptions, networkOn, secretKey } from '../src/index.ts'
import { type SimWorld, simWorld } from '../src/testing/index.ts'

export const DISKS = ['disk-0', 'disk-1', 'disk-2'] as const
export const PODS = ['pod-0', 'pod-1', 'pod-2', 'pod-3'] as const

/** A service with `replicas: 3` in virtual time. A process whose name starts with `disk` has a volume of that name. */
export class DisksAndPods<Handles> implements AsyncDisposable {
  readonly world: SimWorld
  readonly warnings: string[] = []
  readonly #open: (node: Network, name: string) => Handles
  readonly #running = new Map<string, { readonly node: Network; readonly handles: Handles }>()

  constructor(seed: string, open: (node: Network, name: string) => Handles) {
    this.world = simWorld({ seed, latency: { min: 0.2, max: 1 } })
    this.#open = open
  }

  node(name: string): Network {
    return this.#running.get(name)!.node
  }

  get running(): string[] {
    return [...this.#running.keys()]
  }

  at(name: string): Handles {
    return this.#running.get(name)!.handles
  }

  /** Starts processes, which know the addresses of all others. Does not wait until they are ready. */
  async launch(
    names: readonly string[],
    options: Pick<NetworkOptions, 'client' | 'existing' | 'replicas' | 'zone' | 'memoryLimit'> = { replicas: 3 },
  ): Promise<void> {
    const { world } = this
    for (const name of names) {
      const warn = (...parts: unknown[]): void => {
        strictLogger.warn(...parts)
        this.warnings.push(`${name}: ${format(...parts)}`)
      }
      const logger = { debug() {}, info() {}, warn, error: warn }
      const hasDisk = name.startsWith('disk')
      const endpoint = await world.run(world.endpoint('shop', { label: name, logger, ...(hasDisk && { secretKey: secretKey(name) }) }))
      const disk = hasDisk ? world.disk(name).mount({ clock: endpoint.clock }) : undefined
      const node = await world.run(
        networkOn(endpoint, {
          ...options,
          discovery: { bootstrap: [...this.#running.values()].map((other) => other.node.local.addresses[0]!) },
          ...(disk && { groups: { storage: (id: string) => fileLog(`/data/${id}`, { disk }) } }),
        }),
      )
      this.#running.set(name, { node, handles: this.#open(node, name) })
    }
  }

  async start(...parameters: Parameters<DisksAndPods<Handles>['launch']>): Promise<void> {
    await this.launch(...parameters)
    await this.world.run(Promise.all(parameters[0].map((name) => this.node(name).ready())))
  }

  async stop(names: readonly string[], how: 'close' | 'kill' | 'power cut'): Promise<void> {
    const { world } = this
    if (how === 'close') await world.run(Promise.all(names.map((name) => this.node(name).close())))
    for (const name of names) {
      world.vanish(this.node(name))
      this.#running.delete(name)
      if (how === 'power cut') world.disk(name).cutPower()
      else world.disk(name).killAll()
    }
  }

  async until(holds: () => boolean): Promise<void> {
    for (const end = this.world.now + 120_000; !holds(); await this.world.run(50))
      if (this.world.now > end) throw new Error(`waited for 120 s: ${String(holds)}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.world.close()
  }
}
