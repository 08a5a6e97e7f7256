import type { Network } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { Redis } from 'ioredis'
import type { Run } from './driver.ts'

/** Three replicas on one side of a comparison. */
export interface Replicas<T> {
  readonly all: readonly T[]
  /** Returns the result of a call, once the messages that it has sent have arrived. */
  settle<R>(call: R): Promise<Awaited<R>>
}

/** Calls `create` for each of three simulated nodes. */
export async function onMosaik<T>({ seed, stack }: Run, create: (node: Network) => T): Promise<Replicas<T>> {
  const world = stack.use(simWorld({ seed, latency: { min: 0.2, max: 1 } }))
  const nodes: Network[] = []
  while (nodes.length < 3) nodes.push(await world.node('app', { logger: false, bootstrap: [...(nodes[0]?.local.addresses ?? [])] }))
  const all = nodes.map(create)
  await world.run(Promise.all(nodes.map((node) => node.ready())))
  await world.run('1s')
  return { all, settle: (call) => world.run(Promise.resolve(call)).finally(() => world.run(10)) }
}

/** Calls `create` three times, with a client that publishes and a function that returns a new client for subscriptions. */
export async function onRedis<T>({ server, stack }: Run, create: (publisher: Redis, subscriber: () => Redis) => T): Promise<Replicas<T>> {
  const [publishers, subscribers]: [Redis[], Redis[]] = [[], []]
  const connect = (clients: Redis[]): Redis => {
    const client = new Redis({ path: server.path, enableReadyCheck: false })
    stack.defer(async () => void (await client.quit()))
    clients.push(client)
    return client
  }
  // A response to PING follows all earlier commands and messages of its connection. A message may cause one more.
  const flush = async (): Promise<void> => {
    for (const clients of [publishers, subscribers, publishers, subscribers]) await Promise.all(clients.map((client) => client.ping()))
  }
  const all = [0, 1, 2].map(() => create(connect(publishers), () => connect(subscribers)))
  await flush()
  return { all, settle: (call) => Promise.resolve(call).finally(flush) }
}
