/** Nodes that open one SQL database in the simulated world. */
import { format } from 'node:util'
import { sleep } from '@mosaik/core'
import { fileLog, groupKey, type Network, secretKey } from '@mosaik/node'
import { type SimNodeOptions, simWorld } from '@mosaik/node/testing'
import { expect } from 'vitest'
import { openSql, type SqlClient, type SqlOptions } from '../../src/index.ts'

export interface Pod {
  readonly name: string
  network: Network
  sql: SqlClient
}

export const key = groupKey('the shop')
export const column = async (on: Pick<SqlClient, 'execute'>, sql: string) => (await on.execute(sql)).rows.map((row) => row[0])
export const codeOf = (call: Promise<unknown>) =>
  call.then(
    () => 'ok',
    (error: Error & { code?: string }) => error.code ?? error.name,
  )

/** The options of all pods, or a function that returns those of the pod with this name. */
type PodOptions = Partial<SqlOptions> | ((name?: string) => Partial<SqlOptions>)

function podsOf(seed: number, options: PodOptions) {
  const world = simWorld({ seed, traceLines: 0, latency: 1 })
  const logged: string[] = []
  const addresses: string[] = []
  const note = (...words: unknown[]) => logged.push(format(...words))
  const open = (network: Network, name?: string) => openSql(network, { key, ...(typeof options === 'function' ? options(name) : options) })
  async function add(name: string, node: SimNodeOptions = { client: true }): Promise<Pod> {
    const storage = (id: string) => fileLog(`/data/${id}`, { disk: world.disk(name).mount() })
    const logger = { debug() {}, info() {}, warn: note, error: note }
    const own = { label: name, logger, bootstrap: addresses.slice(0, 3), secretKey: secretKey(`identity of ${name}`) }
    const network = await world.node('shop', { ...own, ...node, groups: { storage, ...node.groups } })
    addresses.push(network.local.addresses[0] as string)
    return { name, network, sql: open(network, name) }
  }
  /** Starts members, and then the client x. */
  async function start(replicas = 3, groups: SimNodeOptions['groups'] = {}): Promise<Pod[]> {
    const pods: Pod[] = []
    for (const name of 'abc'.slice(0, replicas)) pods.push(await add(name, { replicas, groups }))
    pods.push(await add('x'))
    for (const { network } of pods) await network.ready()
    return pods
  }
  function kill(pod: Pod): void {
    world.vanish(pod.network)
    world.disk(pod.name).cutPower()
  }
  async function restart(pod: Pod): Promise<void> {
    pod.network = await world.restart(pod.network)
    pod.sql = open(pod.network, pod.name)
  }
  return { world, logged, add, start, open, kill, restart, wait: (ms: number) => sleep(world.clock, ms) }
}

export async function withPods(
  work: (pods: ReturnType<typeof podsOf>) => Promise<void>,
  options: PodOptions = {},
  seed = 1,
): Promise<void> {
  const pods = podsOf(seed, options)
  await using world = pods.world
  await world.run(() => work(pods), { within: '2h' })
  expect(pods.logged.filter((line) => /differ|diverge/.test(line))).toEqual([])
}
