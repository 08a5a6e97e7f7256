import { spawnSync } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Machines } from '../machines.ts'
import { freePorts } from '../ports.ts'
import { startServer } from './server.ts'
import { ended, until } from './until.ts'
import { EtcdClient } from './etcd-client.ts'

const MEMBERS = 3
const STATUS_MS = 500

export const hasEtcd: boolean = spawnSync('etcd', ['--version']).status === 0

export interface EtcdMember {
  /** Port for clients on loopback, or the path of a Unix socket if the member is on another machine. */
  readonly port: number | string
  readonly process: ChildProcess
}

/** Three members of etcd, each a process of its own. */
export class EtcdCluster implements AsyncDisposable {
  readonly members: EtcdMember[] = []
  readonly #directory: string
  readonly #ports: readonly number[]
  readonly #machines: Machines | undefined

  private constructor(directory: string, ports: readonly number[], machines?: Machines) {
    this.#directory = directory
    this.#ports = ports
    this.#machines = machines
    for (let n = 0; n < MEMBERS; n += 1) this.members.push(this.#start(n))
  }

  /**
   * Starts the cluster with its data below the directory `room`. With `machines`, each member runs on a machine of its
   * own.
   */
  static async start(room: string, machines?: Machines): Promise<EtcdCluster> {
    return new EtcdCluster(await mkdtemp(join(room, 'bench-etcd-')), await freePorts(2 * MEMBERS), machines)
  }

  get pids(): readonly number[] {
    return this.members.map(({ process: { pid } }) => pid ?? 0)
  }

  /** Waits until the cluster has a leader, and returns it with one of its followers. */
  async roles(): Promise<{ readonly leader: EtcdMember; readonly follower: EtcdMember }> {
    return until('a leader of etcd', async () => {
      const all = await Promise.all(this.members.map(async (each) => ({ each, status: await this.#status(each) })))
      const leader = all.find(({ status }) => status.leader === status.member)
      const follower = all.find(({ status }) => status.leader !== status.member && status.leader === leader?.status.member)
      return leader && follower && { leader: leader.each, follower: follower.each }
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.members) member.process.kill('SIGKILL')
    await Promise.all(this.members.map(({ process }) => ended(process)))
    await rm(this.#directory, { recursive: true, force: true })
  }

  #start(n: number): EtcdMember {
    const port = this.#ports[2 * n] as number
    const socket = `m${n}:${port}` // etcd 3.4 accepts only this form, and creates the file in its working directory
    const client = this.#machines === undefined ? `http://127.0.0.1:${port}` : `unix://${socket}`
    const cluster = Array.from({ length: MEMBERS }, (_, i) => `m${i}=${this.#peerUrl(i)}`).join(',')
    const args = [
      ...['--name', `m${n}`, '--data-dir', join(this.#directory, `m${n}`), '--logger', 'zap', '--log-level', 'error'],
      ...['--listen-client-urls', client, '--advertise-client-urls', client],
      ...['--listen-peer-urls', this.#peerUrl(n), '--initial-advertise-peer-urls', this.#peerUrl(n)],
      ...['--initial-cluster', cluster, '--initial-cluster-state', 'new'],
    ]
    const [command = '', ...words] = [...(this.#machines?.wrapper(n + 1) ?? []), 'etcd', ...args]
    return {
      port: this.#machines === undefined ? port : join(this.#directory, socket),
      process: startServer(command, words, this.#directory),
    }
  }

  #peerUrl(n: number): string {
    return `http://${this.#machines?.address(n + 1) ?? '127.0.0.1'}:${this.#ports[2 * n + 1]}`
  }

  async #status({ port }: EtcdMember): ReturnType<EtcdClient['status']> {
    const client = new EtcdClient(port)
    try {
      return await client.status(STATUS_MS)
    } finally {
      client.close()
    }
  }
}
