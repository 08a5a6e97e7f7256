/** Replicas in the simulated world, whose SQLite files lie on real volumes. The process needs a mount namespace of its own. */
import { execFileSync } from 'node:child_process'
import { statfsSync } from 'node:fs'
import { format } from 'node:util'
import { type DiskSpace, sleep } from '@mosaik/core'
import { fileLog, groupKey, type Network, secretKey } from '@mosaik/node'
import { type SimWorld, simWorld } from '@mosaik/node/testing'
import { openSql, type SqlClient } from '../../../src/index.ts'

export interface Replica {
  readonly network: Network
  readonly sql: SqlClient
}

const MIB = 2 ** 20

export class Fleet {
  readonly world: SimWorld
  readonly replicas: Replica[] = []
  readonly logged: string[] = []
  readonly #seed: number
  /** The size of each replica's volume, MiB. */
  readonly #sizes: readonly number[]
  readonly #mounted = new Map<number, string>()
  #bootstrap: readonly string[] = []

  constructor(seed: number, sizes: readonly number[]) {
    this.world = simWorld({ seed, latency: 1, traceLines: 0 })
    this.#seed = seed
    this.#sizes = sizes
  }

  async run(work: () => Promise<void>): Promise<void> {
    const startAndWork = async (): Promise<void> => {
      this.#bootstrap = (await this.world.node('shop', { logger: false })).local.addresses.slice(0, 1)
      for (const i of this.#sizes.keys()) await this.start(i)
      for (const { network } of this.replicas) await network.ready()
      await work()
    }
    try {
      await this.world.run(startAndWork, { within: '4h' })
    } finally {
      for (const i of this.replicas.keys()) this.kill(i)
      for (const path of this.#mounted.values()) execFileSync('umount', ['--lazy', path])
      await this.world.close()
    }
  }

  sql(i: number): SqlClient {
    return (this.replicas[i] as Replica).sql
  }

  wait(ms: number): Promise<void> {
    return sleep(this.world.clock, ms)
  }

  async start(i: number): Promise<void> {
    const note = (...words: unknown[]): number => this.logged.push(`${i}: ${format(...words)}`)
    const disk = this.world.disk(`replica ${i}`).mount()
    const realDirectory = (path: string, onKilled: () => void): string => {
      const real = disk.realDirectory?.(path, onKilled) as string
      if (path.endsWith('/state') && !this.#mounted.has(i)) {
        execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${this.#sizes[i]}m`, 'tmpfs', real])
        this.#mounted.set(i, real)
      }
      return real
    }
    const space = (): Promise<DiskSpace> => Promise.resolve(this.#spaceOf(i))
    const network = await this.world.node('shop', {
      logger: { debug() {}, info() {}, warn: note, error: note },
      bootstrap: this.#bootstrap,
      secretKey: secretKey(`${this.#seed} ${i}`),
      replicas: this.#sizes.length,
      groups: { storage: (id: string) => fileLog(`/data/${id}`, { disk: { ...disk, realDirectory, space } }) },
    })
    this.replicas[i] = { network, sql: openSql(network, { key: groupKey('shop') }) }
  }

  kill(i: number): void {
    this.world.vanish((this.replicas[i] as Replica).network)
    this.world.disk(`replica ${i}`).killAll()
  }

  /** Returns `ok`, or the code of the call's error. */
  outcome(call: Promise<unknown>): Promise<string> {
    const code = call.then(
      () => 'ok',
      (error: Error & { code?: string }) => error.code ?? error.name,
    )
    return Promise.race([code, this.wait(60_000).then(() => 'no answer')])
  }

  #spaceOf(i: number): DiskSpace {
    const size = (this.#sizes[i] as number) * MIB
    const path = this.#mounted.get(i)
    if (path === undefined) return { device: `${i}`, size, free: size }
    const { bavail, bsize } = statfsSync(path)
    return { device: `${i}`, size, free: bavail * bsize }
  }
}
