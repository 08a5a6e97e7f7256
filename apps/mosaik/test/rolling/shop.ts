import { deepEqual } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { randomId } from '@mosaik/node'
import { MemberProcess } from '../../../../packages/collections/test/process/processes.ts'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import type { ClientArguments, ClientReport } from './client.ts'

export const PLACES = [0, 1, 2]
export const MOSAIK = ['--conditions=@mosaik/source', join(import.meta.dirname, '../../src/main.ts')]

interface Replica {
  readonly child: ChildProcess
  readonly closed: Promise<unknown[]>
  addresses: string[]
  isReady: boolean
}

interface Client {
  readonly process: MemberProcess<ClientArguments, ClientReport>
  /** Number of rounds that were acknowledged. */
  rounds: number
  lastReport?: ClientReport['type']
}

/** Processes of `mosaik serve` and their clients. A replica that restarts keeps its disk, and gets a new address. */
export class Shop {
  readonly replicas = new Map<number, Replica>()
  readonly clients: Client[] = []
  readonly #directory = mkdtempSync(join(tmpdir(), 'mosaik-rolling-'))
  readonly #shared = { MOSAIK_NETWORK_ID: randomId(), MOSAIK_NETWORK_SECRET: randomId(), MOSAIK_LISTEN: '127.0.0.1:0' }
  #failure: string | undefined
  #log = ''

  get env() {
    return { ...this.#shared, MOSAIK_BOOTSTRAP: [...this.replicas.values()].flatMap(({ addresses }) => addresses).join() }
  }

  get living(): Client[] {
    return this.clients.filter(({ process }) => !process.isKilled)
  }

  dataDir(place: number): string {
    return join(this.#directory, `${place}`)
  }

  /** `project` is a folder in which another release is installed. Without it, a process runs the workspace's sources. */
  async startReplica(place: number, project?: string, variables: Record<string, string> = {}): Promise<void> {
    const own = { MOSAIK_DATA_DIR: this.dataDir(place), MOSAIK_REPLICAS: `${PLACES.length}` }
    const env = { ...process.env, XDG_CONFIG_HOME: this.#directory, ...this.env, ...own, ...variables }
    const argv = [...(project ? [join(project, 'node_modules/.bin/mosaik')] : MOSAIK), 'serve', 'shop', '--json']
    const child = spawn(process.execPath, argv, { env, stdio: ['ignore', 'pipe', 'pipe'] })
    const replica: Replica = { child, closed: once(child, 'close'), addresses: [], isReady: false }
    this.replicas.set(place, replica)
    void replica.closed.then(() => this.replicas.get(place) === replica && (this.#failure ??= `replica ${place} has ended`))
    createInterface(child.stderr).on('line', (line) => (this.#log += `replica ${place}: ${line}\n`))
    createInterface(child.stdout).on('line', (line) => {
      const { event, addresses = replica.addresses } = JSON.parse(line)
      Object.assign(replica, { addresses, isReady: replica.isReady || event === 'ready' })
    })
    await this.until(`the address of replica ${place}`, () => replica.addresses.length > 0)
  }

  async stopReplica(place: number): Promise<void> {
    const { child, closed } = this.replicas.get(place) as Replica
    this.replicas.delete(place)
    child.kill('SIGTERM')
    deepEqual(await closed, [0, null], `replica ${place} has failed to stop:\n${this.#log}`)
  }

  ready(): Promise<void> {
    return this.until('the replicas to be ready', () => this.replicas.values().every(({ isReady }) => isReady))
  }

  async startClient(name: string, copy: boolean, program = 'client.ts', project?: string): Promise<void> {
    const onReport = ({ type }: ClientReport) =>
      Object.assign(client, { lastReport: type, rounds: client.rounds + Number(type === 'done') })
    const env = { ...this.env, MOSAIK_CLIENT: 'true' }
    const process = new MemberProcess(
      { name, env, copy },
      onReport,
      join(project ?? import.meta.dirname, program),
      project ? [] : undefined,
    )
    const client: Client = { process, rounds: 0 }
    this.clients.push(client)
    void process.over.then((how) => how !== undefined && (this.#failure ??= `a client has failed:\n${process.recentOutput()}`))
    await this.until(`${name} to be online`, () => client.lastReport !== undefined)
  }

  /** Waits until each living client has made three more rounds. */
  works(): Promise<void> {
    const goals = this.living.map((client) => [client, client.rounds + 3] as const)
    return this.until('the clients to advance', () => goals.every(([{ rounds }, goal]) => rounds >= goal))
  }

  /** Waits for a condition. Fails at once if a process ends by itself. */
  async until(what: string, holds: () => boolean): Promise<void> {
    const deadline = performance.now() + 15_000 * TIME_FACTOR
    while (this.#failure === undefined && !holds()) {
      if (performance.now() > deadline) this.#failure = `waited in vain for ${what}`
      await delay(50)
    }
    if (this.#failure !== undefined) throw new Error(`${this.#failure}\n${this.#log}`)
  }

  async close(): Promise<void> {
    await Promise.all(this.clients.map(({ process }) => process.kill()))
    await Promise.all(this.replicas.values().map(({ child, closed }) => (child.kill('SIGKILL'), closed)))
    rmSync(this.#directory, { recursive: true })
  }
}
