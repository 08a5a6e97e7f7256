/** A service of three replicas in the simulated world, with an archiver. */
import { sleep } from '@mosaik/core'
import { defineMap, fileLog, groupKey, type Network, secretKey } from '@mosaik/node'
import { type SimNodeOptions, type SimWorld, simWorld } from '@mosaik/node/testing'
import { openSql } from '@mosaik/sqlite'
import type { ArchiverOptions } from '../../src/data/history/driver/archiver.ts'
import type { History, JudgedRound, ReaderOptions } from '../../src/data/history/driver/reader.ts'
import type { RecoverOptions } from '../../src/data/history/driver/recover.ts'
import { isMoment } from '../../src/data/history/logic/moments.ts'
import type { Round } from '../../src/data/history/wire/rounds.ts'
import { VISITOR } from '../../src/monitor/index.ts'
import { DIRECTORY, openHistory, type RunningArchiver, startArchiver, type State, stateAt } from './simulated.ts'

const Prices = defineMap<string, number>('prices')
export const KEY = 'sesame'

/** What each replica opens. */
type Program = (network: Network) => object

export const openPrices: Program = (network) => ({ prices: network.database('shop').writer(Prices) })
export const openBoth: Program = (network) => ({ ...openPrices(network), sql: openSql(network, { key: groupKey(KEY) }) })

interface Pod {
  readonly name: string
  network: Network
}

interface Follower extends RunningArchiver {
  readonly network: Network
  /** Resolves with the first round that begins after this call, and for which `holds`. */
  round(holds: (round: Round) => boolean): Promise<Round>
  /** Like `round`, for one in which every group is saved. */
  saved(): Promise<Round>
  kill(): void
}

export async function inShop(program: Program, story: (shop: Shop) => Promise<void>, options: SimNodeOptions = {}): Promise<void> {
  await using world = simWorld({ seed: 1, traceLines: 0, latency: 1 })
  const shop = new Shop(world, program, { replicas: 3, ...options })
  const play = async (): Promise<void> => {
    for (const name of 'abc'.slice(0, options.replicas ?? 3)) shop.pods.push(await shop.start(name))
    for (const { network } of shop.pods) await network.ready()
    await story(shop)
  }
  await world.run(play, { within: '30m' })
}

class Shop {
  readonly world: SimWorld
  readonly pods: Pod[] = []
  /** The archiver's disk. */
  readonly volume: ReturnType<SimWorld['disk']>
  program: Program
  readonly #options: SimNodeOptions
  readonly #addresses: string[] = []

  constructor(world: SimWorld, program: Program, options: SimNodeOptions) {
    this.world = world
    this.volume = world.disk('archive')
    this.program = program
    this.#options = options
  }

  /** Starts a replica, or restarts one that has been killed. */
  async start(name: string, more: SimNodeOptions = {}): Promise<Pod> {
    const { world } = this
    const storage = (id: string) => fileLog(`/data/${id}`, { disk: world.disk(name).mount() })
    const own = { label: name, bootstrap: this.#addresses.slice(-4), secretKey: secretKey(`identity of ${name}`) }
    const groups = { storage, ...this.#options.groups, ...more.groups }
    const network = await world.node('shop', { ...own, ...this.#options, ...more, groups })
    this.#addresses.push(network.local.addresses[0] as string)
    return { name, network, ...this.program(network) }
  }

  kill({ name, network }: Pod): void {
    this.world.crash(network)
    this.world.disk(name).cutPower()
  }

  async restart(pod: Pod, more: SimNodeOptions = {}): Promise<void> {
    this.kill(pod)
    Object.assign(pod, await this.start(pod.name, more))
  }

  wait(ms: number): Promise<void> {
    return sleep(this.world.clock, ms)
  }

  async follow(options: Partial<ArchiverOptions> = {}): Promise<Follower> {
    const network = await this.world.node('shop', { bootstrap: this.#addresses.slice(-4), discovery: { tags: [VISITOR] } })
    const waiting = new Set<(round: Round) => void>()
    const onRound = (each: Round): void => waiting.forEach((check) => check(each))
    const groupSecrets = this.program === openPrices ? [] : [KEY]
    const archiver = startArchiver(network, this.volume.mount(), { groupSecrets, onRound, ...options })
    const round: Follower['round'] = (holds) => {
      const { promise, resolve, reject } = Promise.withResolvers<Round>()
      const since = network.discovery.endpoint.clock.now()
      const check = (each: Round): void => (each.from > since && holds(each) ? resolve(each) : undefined)
      waiting.add(check)
      archiver.done.catch(reject)
      return promise.finally(() => waiting.delete(check))
    }
    const saved = (): Promise<Round> => round(({ groups }) => groups.length > 0 && groups.every(({ problem }) => problem === undefined))
    const kill = (): void => {
      this.world.crash(network)
      this.volume.cutPower()
    }
    return { ...archiver, network, round, saved, kill }
  }

  history(options?: Partial<ReaderOptions>): Promise<History> {
    return openHistory(this.volume.mount(), options)
  }

  async stateAt(at: number | 'latest', options: Partial<ReaderOptions & RecoverOptions> = {}): Promise<State> {
    return stateAt(await this.history(options), at, { clock: this.world.clock, machineNamed: options.machineNamed })
  }

  async moments(options?: Partial<ReaderOptions>): Promise<JudgedRound[]> {
    const history = await this.history(options)
    return (await Array.fromAsync(history.between(-Infinity, Infinity))).filter(isMoment)
  }

  /** Returns the paths of the logs and bases with an ending, oldest first. */
  files(ending = ''): string[] {
    return this.volume.paths().filter((path) => path.startsWith(`${DIRECTORY}/0`) && path.endsWith(ending))
  }
}

export function keysIn(state: State, collection = 'prices'): unknown[] {
  return (state.entries(collection) ?? []).map((entry) => (entry as { key: unknown }).key)
}
