/** The platform check, which docs/reference/platforms.md describes. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { transformSync } from 'rolldown/utils'
import type { Project } from '../projects.ts'
import type { Platform } from './platforms.ts'
import { createProcesses, PATIENCE_MS, type Process, type Processes, until } from './processes.ts'

const REPLICAS = [0, 1, 2]
const ORDERS = 8

/** Runs the check once in a project that has `mosaik`. Resolves with the platform as a node reports it, and each step's time. */
export async function checkPlatform(platform: Platform, project: Project): Promise<string> {
  // Stripping the types at each start would take an emulator several seconds.
  for (const name of ['stream', 'threads', 'replica', 'sqlite', 'sql']) {
    const source = readFileSync(join(import.meta.dirname, `programs/${name}.ts`), 'utf8')
    writeFileSync(
      join(project.path, `${name}.js`),
      transformSync(`${name}.ts`, source).code.replace('@mosaik/node', 'mosaik').replace('@mosaik/', 'mosaik/'),
    )
  }
  await using processes = createProcesses(platform, project.path)
  const shop = new Shop(processes)
  let reported = ''
  const steps: Record<string, () => Promise<unknown>> = {
    stream: async () => (reported = await stream(processes, '127.0.0.1:0')),
    quic: () => stream(processes, '/ip4/127.0.0.1/udp/0/quic-v1'),
    threads: async () => assert.match(await processes.start('threads.js').exits(0), /^49$/m),
    sqlite: () => sqlite(processes),
    async sql() {
      assert.match(await processes.start('sql.js', 'data-orders').exits(0), /^1 orders$/m)
      const restarted = await processes.start('sql.js', 'data-orders').exits(0)
      assert.match(restarted, /^2 orders$/m)
      assert.doesNotMatch(restarted, /MOSAIK_REJECT_ENTRY/)
    },
    async database() {
      await shop.start(REPLICAS)
      await shop.order(0)
    },
    lock: async () => assert.match(await shop.spawn(0).exits(1), /is locked by process \d+/),
    async failover() {
      const leader = await shop.leader()
      await shop.kill([leader], 'SIGKILL')
      await shop.order((leader + 1) % REPLICAS.length)
      await shop.start([leader])
      await shop.verify()
    },
    async restart() {
      await shop.kill(REPLICAS, 'SIGKILL')
      assert.notDeepEqual(globSync('data-?/groups/*/*snap*', { cwd: project.path }), [], 'no snapshot was written')
      await shop.start(REPLICAS)
      await shop.verify()
    },
    async command() {
      await shop.command('backup', 'shop.gz')
      await shop.command('map', 'counts', 'clear')
      await shop.command('restore', 'shop.gz', '--only', 'counts')
      await shop.verify()
    },
    sigterm: async () => assert.deepEqual(await shop.kill([0], 'SIGTERM'), [0]),
  }
  const times: string[] = []
  for (const [name, step] of Object.entries(steps)) {
    if (platform.without?.includes(name)) continue
    const began = performance.now()
    await step().catch((cause: unknown) => {
      throw new Error(`step ${name}: ${String(cause)}\n${processes.outputs()}`, { cause })
    })
    times.push(`${name} ${Math.round((performance.now() - began) / 1_000)} s`)
  }
  return `${reported}; ${times.join(', ')}`
}

async function stream(processes: Processes, address: string): Promise<string> {
  const producer = processes.start('stream.js', 'produce', address)
  const consumer = processes.start('stream.js', 'consume', address)
  await consumer.exits(0)
  await producer.kill('SIGKILL')
  return consumer.prints(/^\w+ \w+, \w+ [\d.]+$/m)
}

/** Starts a group, restarts it after a kill, and starts another from its backup, which two members then fetch. */
async function sqlite(processes: Processes): Promise<void> {
  const run = async (rows: number, directory: string, ...args: readonly string[]): Promise<void> => {
    const members = REPLICAS.map((member) => processes.start('sqlite.js', `${directory}-${member}`, ...args))
    await Promise.all(members.map((member) => member.prints(new RegExp(`^${rows} rows`, 'm'))))
    await Promise.all(members.map((member) => member.kill('SIGKILL')))
  }
  const secret = randomUUID()
  await run(3, 'data-notes', secret)
  await run(6, 'data-notes', secret)
  await run(9, 'data-restored', randomUUID(), 'data-notes-0.db')
}

/** The replicas of `programs/replica.ts`, and the number of orders that they have acknowledged. */
class Shop {
  readonly #processes: Processes
  readonly #secret = randomUUID()
  readonly #replicas: Process[] = []
  #orders = 0

  constructor(processes: Processes) {
    this.#processes = processes
  }

  spawn(replica: number): Process {
    return this.#processes.start('replica.js', `data-${replica}`, this.#secret)
  }

  async start(replicas: readonly number[]): Promise<void> {
    for (const replica of replicas) this.#replicas[replica] = this.spawn(replica)
    await Promise.all(replicas.map((replica) => this.#url(replica)))
  }

  kill(replicas: readonly number[], signal: NodeJS.Signals): Promise<unknown[]> {
    return Promise.all(replicas.map((replica) => this.#replicas[replica]!.kill(signal)))
  }

  leader(): Promise<number> {
    return until('a leader', async () => {
      const leads = await Promise.all(REPLICAS.map((replica) => this.#get(replica, 'leads')))
      return REPLICAS.find((replica) => leads[replica] === true)
    })
  }

  async order(replica: number): Promise<void> {
    for (let i = 0; i < ORDERS; i++) {
      this.#orders++
      assert.deepEqual(await this.#get(replica, 'order'), [this.#orders, this.#orders])
    }
  }

  /** Checks that every replica has each order, and exactly one mail for it. */
  async verify(): Promise<void> {
    for (const replica of REPLICAS) assert.deepEqual(await this.#get(replica, 'counts'), [this.#orders, this.#orders])
  }

  command(...args: readonly string[]): Promise<string> {
    const flags = ['--network-id', 'shop', '--network-secret', this.#secret, '--listen', '127.0.0.1:0']
    return this.#processes.start('node_modules/mosaik/dist/bin/mosaik.js', ...args, ...flags).exits(0)
  }

  #url(replica: number): Promise<string> {
    return this.#replicas[replica]!.prints(/^http:\S+\d\/$/m)
  }

  async #get(replica: number, path: string): Promise<unknown> {
    const response = await fetch((await this.#url(replica)) + path, { signal: AbortSignal.timeout(PATIENCE_MS) })
    return response.json()
  }
}
