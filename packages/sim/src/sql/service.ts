import { format } from 'node:util'
import type { Logger } from '@mosaik/core'
import { fileLog, groupKey, type Network, networkOn, secretKey } from '@mosaik/node'
import { openSql, type SqlClient } from '@mosaik/sqlite'
import type { SqlRun } from './run.ts'

export const SQL_REPLICAS = ['a', 'b', 'c'] as const
const KEY = groupKey('the bank')
const READY_MS = 180_000

export interface SqlNode {
  readonly network: Network
  readonly sql: SqlClient
}

/** Three replicas of `openSql`, and its clients. All have the default timings. */
export class SqlService {
  readonly running: Map<string, SqlNode> = new Map()
  readonly #run: SqlRun
  readonly #logEntries: number

  /** With few `logEntries`, a member that has been away fetches the file instead of applying the restore. */
  constructor(run: SqlRun, logEntries: number) {
    this.#run = run
    this.#logEntries = logEntries
  }

  get leader(): string | undefined {
    return SQL_REPLICAS.find((name) => this.running.get(name)?.sql.group.isLeader)
  }

  /** Starts a replica, or a client if `name` is not that of a replica. */
  async start(name: string): Promise<SqlNode> {
    const { world } = this.#run
    this.#run.log(`start ${name}`)
    const isReplica = SQL_REPLICAS.some((each) => each === name)
    const endpoint = await world.endpoint('bank', { label: name, logger: this.#logger(name), secretKey: secretKey(name) })
    const disk = world.disk(name).mount({ clock: endpoint.clock, latency: { min: 0, max: 2 } })
    const network = await networkOn(endpoint, {
      discovery: { bootstrap: [...this.running.values()].flatMap((other) => other.network.local.addresses) },
      groups: isReplica ? { replicas: 3, storage: (id) => fileLog(`/data/${id}`, { disk }) } : { client: true },
    })
    const node = { network, sql: openSql(network, { key: KEY, ...(isReplica && { retention: { entries: this.#logEntries } }) }) }
    this.running.set(name, node)
    return node
  }

  cutPower(name: string): void {
    const { world } = this.#run
    this.#run.log(`cut the power of ${name}`)
    world.vanish((this.running.get(name) as SqlNode).network)
    world.disk(name).cutPower()
    this.running.delete(name)
  }

  emptyDisk(name: string): void {
    const disk = this.#run.world.disk(name)
    this.#run.log(`empty the disk of ${name}`)
    for (const path of disk.paths()) disk.put(path, undefined)
  }

  async close(name: string): Promise<void> {
    const node = this.running.get(name)
    this.running.delete(name)
    await node?.network.close()
  }

  /** Waits until all nodes are ready, and all replicas vote. */
  ready(): Promise<void> {
    return this.#run.reach('service-returns', READY_MS, () => {
      const [name, node] = [...this.running].find(([, { network }]) => !network.isReady) ?? []
      if (node !== undefined) return `${name} is not ready: ${node.sql.group.status().missing}`
      const members = this.running.get(this.leader ?? '')?.sql.group.status().members ?? []
      const voters = members.filter(({ standing, isReachable }) => standing === 'voter' && isReachable).length
      return voters === SQL_REPLICAS.length ? undefined : `the group has ${voters} reachable voters`
    })
  }

  #logger(name: string): Logger {
    const run = this.#run
    const show = (...words: unknown[]): void => run.detail?.(`${name}: ${format(...words)}`)
    const warn = (...words: unknown[]): void => {
      const text = format(...words)
      show(text)
      if (/differ|diverge|damaged/.test(text)) run.surprise(`${name} warned: ${text}`)
    }
    return { debug() {}, info: show, warn, error: (...words) => run.surprise(`${name} logged: ${format(...words)}`) }
  }
}
