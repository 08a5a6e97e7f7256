import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises'
import { createNetwork, defineMap } from '@mosaik/node'
import { EtcdClient } from '../peers/etcd-client.ts'
import { now, tell, told } from './role.ts'

const KEYS = 1_000
const LEAD_IN_MS = 80
/** A timer is up to this late by itself. Further lateness counts as latency, so that a stalled caller hides nothing. */
const TIMER_MS = 2
/** Length of a turn of a busy application's event loop. */
const BUSY_MS = 5
/** A busy application makes one call in this many turns. */
const CALL_TURNS = 16

export type Operation = 'insert' | 'increment' | 'read'
/** Calls in flight, calls per second at random times, or a busy event loop with single calls or with none. */
export type ServiceLoad = { readonly inFlight: number } | { readonly perSecond: number } | 'busy' | 'bystander'

export interface ServiceOptions {
  readonly system: 'mosaik' | 'etcd' | 'redis'
  /** The ports of all replicas or servers, with this process's own first. */
  readonly ports: readonly [number, ...number[]]
  readonly dataDir: string | false
}

export interface Served {
  readonly rate: number
  /** The latency of each call: in ms, or for `busy` in turns. */
  readonly latencies: readonly number[]
}

type Calls = Partial<Record<Operation, (key: string) => Promise<unknown>>> & { leads?(): boolean }

/** One of three processes of a service. It is a replica of Mosaik, or a client of etcd or Redis. */
export async function run(options: ServiceOptions): Promise<void> {
  const calls = await { mosaik, etcd, redis }[options.system](options)
  tell({ type: 'ready', leads: calls.leads?.() })
  for (;;) {
    const { operation, load, ms } = await told<{ operation: Operation; load: ServiceLoad; ms: number }>('serve')
    const call = (): unknown => calls[operation]?.(`order-${Math.floor(Math.random() * KEYS)}`)
    const served =
      typeof load === 'string'
        ? whileBusy(load === 'busy' ? call : undefined, ms)
        : 'inFlight' in load
          ? closedLoop(call, load.inFlight, ms)
          : openLoop(call, load.perSecond, ms)
    tell({ type: 'served', ...(await served) })
  }
}

export function orderOf(id: string): object {
  const customer = `customer-${Math.floor(Math.random() * 1e6)}`
  const line = { item: 'floor lamp, steel', quantity: 3, price: 79.9 }
  return { id, customer, ...line, isPaid: false, createdAt: Date.now(), tags: ['sale', 'express'], note: 'ring twice at the front' }
}

async function mosaik({ ports, dataDir }: ServiceOptions): Promise<Calls> {
  const addresses = ports.map((port) => `127.0.0.1:${port}`)
  const secret = 'the secret of the benchmark, which runs on loopback'
  const { collections } = await createNetwork('bench', {
    listen: addresses.slice(0, 1),
    bootstrap: addresses.slice(1),
    secret,
    quorum: 2,
    dataDir,
  })
  const orders = collections.writer(defineMap<string, object>('orders'))
  const counts = collections.writer(defineMap<string, number>('counts'))
  for (const { group } of [orders, counts])
    await group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length === ports.length)
  return {
    insert: (key) => orders.insert(key, orderOf(key)),
    increment: (key) => counts.increment(key),
    read: (key) => orders.transaction((tx) => tx.get(key)),
    leads: () => orders.group.isLeader,
  }
}

function etcd({ ports }: ServiceOptions): Calls {
  const client = new EtcdClient(ports[0])
  return {
    insert: (key) => client.put(Buffer.from(key), Buffer.from(JSON.stringify(orderOf(key)))),
    read: (key) => client.get(Buffer.from(key)),
  }
}

async function redis({ ports }: ServiceOptions): Promise<Calls> {
  const { Redis } = await import('ioredis')
  const client = new Redis({ host: '127.0.0.1', port: ports[0], enableAutoPipelining: true })
  return {
    insert: (key) => client.set(key, JSON.stringify(orderOf(key))),
    increment: (key) => client.incr(`count:${key}`),
    read: async (key) => JSON.parse((await client.get(key)) ?? 'null'),
  }
}

export async function closedLoop(call: () => unknown, inFlight: number, ms: number): Promise<Served> {
  const from = now() + LEAD_IN_MS
  let count = 0
  const lane = async (): Promise<void> => {
    for (let at = now(); at < from + ms; count += Number(at >= from)) {
      await call()
      at = now()
    }
  }
  await Promise.all(Array.from({ length: inFlight }, lane))
  return { rate: (1_000 * count) / (now() - from), latencies: [] }
}

async function openLoop(call: () => unknown, rate: number, ms: number): Promise<Served> {
  const timed = async (start: number): Promise<number> => {
    await call()
    return now() - start
  }
  const calls: Promise<number>[] = []
  for (let due = now(), end = due + ms; due < end; due -= (1_000 * Math.log(1 - Math.random())) / rate) {
    while (now() < due) await delay(Math.max(1, due - now()))
    calls.push(timed(Math.min(now(), due + TIMER_MS)))
  }
  return { rate, latencies: await Promise.all(calls) }
}

async function whileBusy(call: (() => unknown) | undefined, ms: number): Promise<Served> {
  const cell = new Int32Array(new SharedArrayBuffer(4))
  const latencies: number[] = []
  let turns = 0
  for (const end = now() + ms; now() < end; await nextTurn()) {
    const began = turns
    if (call !== undefined && turns % CALL_TURNS === 1) void Promise.resolve(call()).then(() => latencies.push(turns - began))
    Atomics.wait(cell, 0, 0, BUSY_MS * (0.9 + Math.random() / 5)) // the replicas' turns must not stay in step
    turns++
  }
  return { rate: 0, latencies: [...latencies] }
}
