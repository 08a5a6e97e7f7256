import { createHash } from 'node:crypto'
import { storedCollection } from '../../src/internal/index.ts'
import { DatabaseWorld } from '../database/kit.ts'

/** The default timings, with three replicas that wait for each other. */
export const REPLICA = { consensus: {}, replicas: 3 }

class ClientWorld extends DatabaseWorld {
  /** Starts three replicas, and returns them with the leader first. */
  async replicas(options = {}) {
    const all = []
    while (all.length < 3) all.push(await this.open({ ...REPLICA, ...options }))
    for (const db of all) await db.ready()
    for (const { group } of all) await group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length === 3)
    return all.sort((a, b) => Number(b.group.isLeader) - Number(a.group.isLeader))
  }

  client(options = {}, memory) {
    return this.open({ client: true, ...options }, memory)
  }

  /** Shapes the paths between one node and several others. */
  shape(db, others, shape) {
    for (const other of others) this.sim.shapePath(this.nodeOf(db).endpoint, this.nodeOf(other).endpoint, shape)
  }

  /** Resolves with the ms that a call takes. */
  async timed(call) {
    const began = this.sim.now
    await call
    return this.sim.now - began
  }

  /** Returns the database among `replicas` that serves `client`. */
  serving(client, replicas) {
    return replicas.find((db) => this.nodeOf(db).id === client.description.client.replica)
  }
}

export function withClients(body, seed = 1) {
  return async () => {
    await using world = new ClientWorld(seed)
    await world.run(body(world))
  }
}

/** Returns a hash of the snapshot of one collection, as this node holds it. */
export function bytesOf(db, name) {
  const hash = createHash('sha1')
  for (const item of storedCollection(db, name, undefined)?.items() ?? []) hash.update(item[0]).update('/').update(item[1]).update('/')
  return hash.digest('hex')
}

/** Stores `count` values of 100 kB. */
export async function fill(map, count) {
  for (let i = 0; i < count; i++) await map.set(i, new Uint8Array(100_000))
}

/** Returns a list that collects the `reset` changes of these handles. */
export function resetsOf(...handles) {
  const resets = []
  const collect = async (handle) => {
    for await (const change of handle.changes()) if (change.type === 'reset') resets.push(change)
  }
  for (const handle of handles) void collect(handle)
  return resets
}
