/** A simulated service for the tests of signals: three replicas and a client, each with a database, SQLite and an own machine. */
import { type Disk, type GroupId, MosaikError, sleep } from '@mosaik/core'
import { defineMap, fileLog, groupKey, healthFetchHandler, type LogStore, type Network, secretKey } from '@mosaik/node'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { openSql } from '@mosaik/sqlite'
import { withMonitor } from '../../src/connect.ts'
import { type Alert, listAlerts } from '../../src/monitor/alerts.ts'
import { VISITOR } from '../../src/monitor/index.ts'
import { createScene, NETWORK, type Scene } from '../commands/scene.ts'
import type { Value } from '../typed.ts'

export const REPLICAS: readonly string[] = ['r1', 'r2', 'r3']
export const GROUPS = ['shop', 'sql', 'auction'] as const
const VOLUME_BYTES = 16 * 2 ** 20

type GroupName = (typeof GROUPS)[number]
type NodeOptions = NonNullable<Parameters<SimWorld['node']>[1]>
type Volume = ReturnType<SimWorld['disk']>
export type FileChange = (volume: Volume, path: string) => unknown

/** How a node opens the group in trouble: not at all with `skips`, for ever with `hangs`, and under another key with `typo`. */
interface Opening {
  readonly skips?: boolean
  readonly hangs?: boolean
  readonly typo?: boolean
  readonly options?: { readonly existing?: boolean; readonly replicas?: number }
}

interface Opened {
  readonly id: GroupId
  readonly write: (n: number, size?: number) => Promise<unknown>
  readonly close?: () => Promise<unknown>
}

interface Running {
  readonly network: Network
  readonly groups: ReadonlyMap<GroupName, Opened>
}

const OPEN: Record<GroupName, (network: Network, how: Opening) => Opened> = {
  shop(network, { typo, options }) {
    const db = network.database('shop', { ...options, ...(typo && { secret: 'typo' }) })
    const orders = db.writer(defineMap<number, string>('orders'))
    return { id: db.group.id, write: (n, size = 1) => orders.set(n, 'x'.repeat(size)) }
  },
  sql(network, { typo, options }) {
    const sql = openSql(network, { key: groupKey(typo ? 'typo' : 'sql-key'), ...options })
    return { id: sql.group.id, write: (n) => sql.executeMultiple(`CREATE TABLE IF NOT EXISTS t (n); INSERT INTO t VALUES (${n})`) }
  },
  auction(network, { typo, options }) {
    let best = 0
    const apply = (cents: number): void => {
      if (cents < 0) throw new Error('a private bid is negative')
      best = Math.max(best, cents)
    }
    const machine = { name: 'auction', apply, query: () => best, snapshot: () => best, install: (saved: number) => void (best = saved) }
    const group = network.groups.join({ key: groupKey(typo ? 'typo' : 'auction-key'), machine, copy: !network.groups.isClient, ...options })
    return { id: group.id, write: (n) => group.execute(n), close: () => group.close() }
  },
}

function breakable(disk: Disk, isBroken: () => boolean, isHung: () => boolean): Disk {
  const fail = (): Promise<never> => Promise.reject(Object.assign(new Error('EIO'), { code: 'EIO' }))
  const open: Disk['open'] = async (path, mode) => {
    const file = await disk.open(path, mode)
    const writeDurably: typeof file.writeDurably = (at, bytes) => {
      if (isHung()) return new Promise(() => {})
      return isBroken() ? fail() : file.writeDurably(at, bytes)
    }
    return { ...file, writeDurably }
  }
  return { ...disk, open }
}

export class Service {
  readonly world: SimWorld
  readonly mosaik: Scene['mosaik']
  readonly nodes: Map<string, Running> = new Map()
  /** The replicas on which the files of the group in trouble cannot be written. */
  readonly broken: Set<string> = new Set()
  /** The replicas on which the writes of the group in trouble never end. */
  readonly hung: Set<string> = new Set()
  /** The id that the group in trouble has in the healthy service. */
  id = ''
  readonly #group: GroupName
  readonly #options: NodeOptions

  constructor(world: SimWorld, group: GroupName, options: NodeOptions) {
    this.world = world
    this.#group = group
    this.#options = options
    this.mosaik = createScene((name, discovery) => world.node(name, { discovery: { ...discovery, bootstrap: this.#addresses } })).mosaik
    for (const label of REPLICAS) world.disk(label).shape({ size: VOLUME_BYTES })
  }

  get #addresses(): string[] {
    return [...this.nodes.values()].flatMap(({ network }) => network.local.addresses)
  }

  pass(seconds: number): Promise<void> {
    return sleep(this.world.clock, 1_000 * seconds)
  }

  async start(label: string, how: Opening = {}): Promise<void> {
    const { world } = this
    let isInTrouble = false
    const storage = (id: GroupId): LogStore => {
      const disk = world.disk(label).mount({ clock: world.clock })
      if (!isInTrouble) return fileLog(`/data/${id}`, { disk })
      const store = fileLog(`/data/${id}`, {
        disk: breakable(
          disk,
          () => this.broken.has(label),
          () => this.hung.has(label),
        ),
      })
      return how.hangs ? Object.assign(store, { open: () => new Promise(() => {}) }) : store
    }
    const role = label === 'web' ? { client: true } : { replicas: 3, groups: { storage }, ...this.#options }
    const discovery = { bootstrap: this.#addresses, about: { label } }
    const network = await world.node(NETWORK, { secretKey: secretKey(label), discovery, logger: false, ...role })
    const groups = new Map<GroupName, Opened>()
    for (const name of GROUPS) {
      isInTrouble = name === this.#group
      if (!isInTrouble || !how.skips) groups.set(name, OPEN[name](network, isInTrouble ? how : {}))
    }
    this.nodes.set(label, { network, groups })
  }

  kill(label: string): void {
    this.world.vanish(this.#take(label))
    this.world.disk(label).killAll()
  }

  stop(label: string): Promise<void> {
    return this.#take(label).close()
  }

  #take(label: string): Network {
    const { network } = this.nodes.get(label) as Running
    this.nodes.delete(label)
    return network
  }

  /** Kills these nodes, changes their files of the group in trouble, and starts them again. */
  async restart(labels: readonly string[], how: Opening = {}, change: FileChange = () => {}): Promise<void> {
    for (const label of labels) this.kill(label)
    for (const label of labels) this.changeFiles(label, change)
    for (const label of labels) await this.start(label, how)
  }

  changeFiles(label: string, change: FileChange): void {
    const volume = this.world.disk(label)
    for (const path of volume.paths()) if (path.includes(this.id)) change(volume, path)
  }

  /** Writes to the group in trouble, on the node that has run longest. */
  write(n: number, size?: number): Promise<unknown> {
    const [{ groups }] = [...this.nodes.values()] as [Running]
    return (groups.get(this.#group) as Opened).write(n, size)
  }

  /** Has another program fill each replica's volume, up to `left` bytes. */
  fill(left: number): void {
    for (const volume of REPLICAS.map((label) => this.world.disk(label)))
      volume.put('/other.log', new Uint8Array(VOLUME_BYTES - volume.used - left))
  }

  /** Returns the running nodes on which the probe fails. */
  failing(path: string): string[] {
    const fails = ({ network }: Running): boolean => healthFetchHandler(network)(new Request(`http://node${path}`)).status !== 200
    return [...this.nodes].flatMap(([label, node]) => (fails(node) ? label : [])).toSorted()
  }

  async doctor(): Promise<{ readonly code: number; readonly findings: readonly Value[] }> {
    const findings: Value[] = []
    const code = await exitCodeOf(this.mosaik('doctor', { onValue: (each) => void findings.push(each) }))
    return { code, findings: findings.filter(({ check }) => check !== 'timeline') }
  }

  /** Returns the notices of the live page. */
  async notices(): Promise<readonly Alert[]> {
    await using network = await this.world.node(NETWORK, { discovery: { bootstrap: this.#addresses, tags: [VISITOR] } })
    using client = withMonitor(network)
    await this.pass(2)
    return listAlerts(await client.monitor.refresh(), this.world.clock.now())
  }
}

export async function exitCodeOf(command: Promise<unknown>): Promise<number> {
  try {
    await command
    return 0
  } catch (error) {
    if (!MosaikError.is(error)) throw error
    return error.code === 'ERR_INVALID_OPTION' ? 2 : 1
  }
}

/** Plays a story in which `group` gets into trouble. The service is healthy at first. `options` are those of the replicas. */
export async function inService(group: GroupName, story: (service: Service) => Promise<void>, options: NodeOptions = {}): Promise<void> {
  await using world = simWorld({ seed: 1, lan: true })
  const play = async (): Promise<void> => {
    const service = new Service(world, group, options)
    for (const label of [...REPLICAS, 'web']) await service.start(label)
    for (const [name, { id, write }] of service.nodes.get('web')?.groups ?? []) {
      if (name === group) service.id = id
      for (const n of [1, 2, 3]) await write(n)
    }
    await service.pass(5)
    await story(service)
    for (const label of service.nodes.keys()) service.kill(label)
  }
  await world.run(play, { within: '20m' })
}
