import { randomUUID } from 'node:crypto'
import { createNetwork, type Network } from '@mosaik/node'

/** Starts three real nodes with the database `app`. */
export async function startReplicas(): Promise<Network[]> {
  const [name, nodes]: [string, Network[]] = [randomUUID(), []]
  while (nodes.length < 3)
    nodes.push(await createNetwork(name, { listen: ['127.0.0.1:0'], bootstrap: [...(nodes[0]?.local.addresses ?? [])], replicas: 3 }))
  await Promise.all(nodes.map((node) => node.database('app').ready()))
  return nodes
}

/** Returns an object that passes each call to the next of `all`, as a load balancer does. */
export function balanced<T extends object>(all: readonly T[]): T {
  let calls = 0
  return new Proxy(all[0] as T, {
    set: (_, key, value) => all.every((each) => Reflect.set(each, key, value)),
    get: (_, key) => {
      const [value] = all.map((each): unknown => Reflect.get(each, key))
      if (typeof value !== 'function') return value
      return (...args: unknown[]) => (all[calls++ % all.length] as Record<PropertyKey, (...given: unknown[]) => unknown>)[key]?.(...args)
    },
  })
}
