import { groupKey, type Network } from '@mosaik/node'
import type { Stage } from './support.ts'

export const key: ReturnType<typeof groupKey> = groupKey('reports')

/** Returns a function that blocks a node's event loop: its clock advances at once, and it then stands still for as long. */
function blockerOf({ world }: Stage, node: Network): (ms: number) => void {
  const { clock } = node.discovery.endpoint
  const monotonic = clock.monotonic.bind(clock)
  let until = 0
  let cancel = (): void => {}
  clock.monotonic = () => monotonic() + Math.max(0, until - world.now)
  return (ms) => {
    if (ms === 0) return
    until = Math.max(until, world.now) + ms
    world.pause(node)
    cancel()
    cancel = world.clock.after(until - world.now, () => world.resume(node))
  }
}

/** A counter whose queries take the given time, and whose commands take `applyMs`. */
export class Reports {
  readonly name = 'reports'
  total = 0
  runs = 0
  applyMs = 0
  readonly #block: (ms: number) => void

  constructor(scene: Stage, node: Network) {
    this.#block = blockerOf(scene, node)
  }
  apply(by: number): number {
    this.#block(this.applyMs)
    return (this.total += by)
  }
  query(ms: number): number {
    this.runs++
    this.#block(ms)
    return this.total
  }
  snapshot(): number {
    return this.total
  }
  install(total: number): void {
    this.total = total
  }
}
