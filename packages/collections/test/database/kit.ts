import { format } from 'node:util'
import { silentLogger, sleep } from '@mosaik/core'
import { expect } from 'vitest'
import { defineWorkQueue, openDatabase } from '../../src/index.ts'
import { CollectionWorld } from '../group/world.ts'

export class DatabaseWorld extends CollectionWorld {
  warnings = []
  #nodes = new Map()

  async database(options = {}) {
    const db = await this.open(options)
    await db.ready()
    return db
  }

  /** Opens the database on a new node. */
  async open(options, memory) {
    const warn = (...args) => void this.warnings.push(format(...args))
    const node = await this.node({ logger: { debug: silentLogger.debug, info: silentLogger.info, warn, error: warn }, memory })
    const db = openDatabase(node.collections, 'shop', { consensus: 'fast', ...options })
    this.#nodes.set(db, node)
    return db
  }

  /** Returns three voters, the leader first. */
  async three(options) {
    const all = [await this.database(options), await this.database(options), await this.database(options)]
    for (const { group } of all) await group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length === 3)
    return all
  }

  nodeOf(db) {
    return this.#nodes.get(db)
  }

  sleep(ms) {
    return sleep(this.sim.clock, ms)
  }

  async wait(holds) {
    while (!holds()) await this.sleep(20)
  }

  /** Cuts a member off until it has a lineage of its own. Returns a function that heals the cut and awaits the merge. */
  async fork(db, other) {
    const heal = this.partition(this.nodeOf(db))
    await this.wait(() => db.isOnline && db.group.lineage !== other.group.lineage)
    return async () => {
      heal()
      await this.wait(() => db.isOnline && db.group.lineage === other.group.lineage)
      await current(db, other)
    }
  }
}

export async function current(...databases) {
  for (const db of databases) await db.transaction(() => {})
}

/** Expects that the queue `jobs` runs one job at a time. */
export async function expectLimit(world, db) {
  const producer = db.writer(defineWorkQueue('jobs'))
  await Promise.all([producer.add(1), producer.add(2), world.sleep(1_000)])
  expect(producer.counts).toMatchObject({ active: 1, waiting: 1 })
}

const inWorldWith = (options) => (test) => async () => {
  await using world = new DatabaseWorld('database', options)
  await world.sim.run(() => test(world), { within: '10m' })
}

export const inWorld = inWorldWith({})
/** Both sides of a partition continue in this world. */
export const inForkingWorld = inWorldWith({ quorum: 1 })

export const failure = (code, text = '') => ({ code, message: expect.stringContaining(text) })
export const names = (db) => db.list().map(({ name }) => name)
