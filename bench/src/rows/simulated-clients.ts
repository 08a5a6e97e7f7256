import { defineLocks, defineMap, defineWorkQueue, networkOn } from '@mosaik/node'
import type { Database, Network } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { figure } from '../stats.ts'
import type { Bench } from '../table.ts'

const CLIENTS = 97
const CALLS = 194
const IDLE_MS = 5_000
const VALUE = 'x'.repeat(200)
const [Values, Counts] = [defineMap<number, string>('values'), defineMap<string, number>('counts')]
const [Jobs, Locks] = [defineWorkQueue<number>('jobs'), defineLocks('locks')]

interface Packet {
  readonly from: string
  readonly to: string
  readonly size: number
}

interface Process {
  readonly label: string
  readonly network: Network
  readonly db: Database
}

/** The processes of one database in the simulated world, and the packets between them. */
class SimulatedService {
  readonly world = simWorld({ seed: 1, latency: { min: 1, max: 1 }, traceLines: 0 })
  readonly replicas: Process[] = []
  #packets: Packet[] | undefined
  #started = 0

  constructor() {
    // The world reports each delivered packet to its trace.
    Object.assign(this.world.trace, { note: (line: Packet) => line.size > 0 && this.#packets?.push(line) })
  }

  async start(options: { readonly client: true } | { readonly replicas: number }): Promise<Process> {
    const label = `p${++this.#started}`
    const bootstrap = this.replicas.flatMap(({ network }) => network.local.addresses)
    const network = await networkOn(await this.world.endpoint('bench', { label, logger: false }), { discovery: { bootstrap } })
    return { label, network, db: network.database('bench', options) }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.world.clock.after(ms, resolve))
  }

  async record(work: () => Promise<unknown>): Promise<{ readonly packets: readonly Packet[]; readonly ms: number }> {
    const [packets, began] = [(this.#packets = []), this.world.now]
    await work()
    this.#packets = undefined
    return { packets, ms: this.world.now - began }
  }

  /** Returns the leader's bytes and all packets for one of `CALLS` calls in a row, less the idle traffic, and the idle packets a second. */
  async cost(call: (n: number) => Promise<unknown>): Promise<{ bytes: number; packets: number; idle: number }> {
    const calls = async (count: number): Promise<void> => {
      for (let n = 0; n < count; n++) await call(n)
    }
    await calls(CLIENTS) // a client's first write opens its session
    await this.sleep(1_000)
    const [idle, busy] = [await this.record(() => this.sleep(IDLE_MS)), await this.record(() => calls(CALLS))]
    const leader = this.replicas.find(({ db }) => db.group.isLeader)?.label
    const each = (of: (packets: readonly Packet[]) => number): number => (of(busy.packets) - (of(idle.packets) * busy.ms) / idle.ms) / CALLS
    const bytes = each((packets) => bytesOf(packets.filter(({ from }) => from === leader)))
    return { bytes, packets: each(({ length }) => length), idle: (1_000 * idle.packets.length) / idle.ms }
  }
}

function bytesOf(packets: readonly Packet[]): number {
  return packets.reduce((sum, { size }) => sum + size, 0)
}

type Line = readonly [row: string, figure: string, goal: string, verdict: string]

function atMost(goal: number, what: string, value: number, unit = ''): Line {
  return [what, `${figure(value)}${unit}`, `≤ ${goal}${unit}`, value <= goal ? 'goal' : 'misses the goal']
}

async function simulate(replicas: number, measure: (service: SimulatedService) => Promise<Line[]>): Promise<Line[]> {
  const service = new SimulatedService()
  try {
    return await service.world.run(async () => {
      while (service.replicas.length < replicas) service.replicas.push(await service.start({ replicas }))
      for (const { db } of service.replicas)
        await db.group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length === replicas)
      return measure(service)
    })
  } finally {
    await service.world.close()
  }
}

async function crowd(service: SimulatedService): Promise<Line[]> {
  const inTurn = <T>(all: readonly T[], n: number): T => all[n % all.length] as T
  const own = service.replicas.map(({ db }) => db.writer(Values))
  const alone = await service.cost((n) => inTurn(own, n).insert(n, VALUE))
  const clients: Database[] = []
  while (clients.length < CLIENTS) clients.push((await service.start({ client: true })).db)
  const bare = clients.map((db) => db.writer(Values, { copy: false }))
  await service.sleep(15_000) // discovery settles
  const writes = await service.cost((n) => inTurn(bare, n).insert(n, VALUE))
  const reads = await service.cost((n) => inTurn(bare, n).fetch(n))
  const copies = clients.map((db) => db.writer(Values))
  const copied = await service.cost((n) => inTurn(copies, n).insert(n, VALUE))
  return [
    atMost(1.2, `the leader's bytes for a write with ${CLIENTS} clients without copies ÷ three replicas alone`, writes.bytes / alone.bytes),
    atMost(1.2, 'the same with copies', copied.bytes / alone.bytes),
    atMost(10, `all packets of a write, with ${CLIENTS} clients without copies`, writes.packets),
    atMost(5, 'the same for a strong read', reads.packets),
    atMost(1_500, `packets a second with ${CLIENTS} idle clients`, Math.max(writes.idle, copied.idle)),
  ]
}

async function script(service: SimulatedService): Promise<Line[]> {
  const values = (service.replicas[0] as Process).db.writer(Values)
  for (let n = 0; n < 400; n++) await values.insert(n, 'x'.repeat(500_000))
  let label = ''
  const { packets } = await service.record(async () => {
    const client = await service.start({ client: true })
    label = client.label
    await client.db.writer(Jobs, { copy: false }).add(1)
    await client.network.close()
  })
  return [
    atMost(100, 'bytes that a script receives to add a job to 200 MB', bytesOf(packets.filter(({ to }) => to === label)) / 1e3, ' kB'),
  ]
}

/** Harms the leader or a follower while it serves a client that holds a lock and increments a counter. */
async function failOver(service: SimulatedService, fault: 'crash' | 'pause', isLeader: boolean): Promise<Line[]> {
  const { world, replicas } = service
  const { db, network } = await service.start({ client: true })
  const [counts, lock] = [db.writer(Counts, { copy: false }), await db.writer(Locks).acquire('lock')]
  const replicaId = (): string | undefined => network.collections.describeDatabases?.()[0]?.client?.replica
  const serving = replicas.find((replica) => replica.network.local.id === replicaId()) as Process
  // A client with a copy leaves a leader within one tick, so the fault follows the transfer at once.
  if (isLeader) await db.group.transferLeadership(serving.network.local.id)
  const calls: Promise<number>[] = []
  for (let n = 0; n < 500; n++) {
    if (n === 3 && (replicaId() !== serving.network.local.id || serving.db.group.isLeader !== isLeader))
      throw new Error('the client has moved, or another replica leads')
    if (n === 3) world[fault](serving.network.discovery.endpoint)
    const began = world.now
    calls.push(counts.increment('n').then(() => world.now - began))
    await service.sleep(n < 3 ? 1 : 20)
  }
  const what = `the serving ${isLeader ? 'leader' : 'follower'} is ${fault === 'crash' ? 'killed' : 'paused'}`
  return [
    atMost(3.5, `${what}: longest call`, Math.max(...(await Promise.all(calls))) / 1_000, ' s'),
    atMost(0, `${what}: leases lost`, Number(lock.signal.aborted)),
    atMost(0, `${what}: writes doubled or lost`, Math.abs(((await counts.fetch('n')) ?? 0) - calls.length)),
  ]
}

export const simulatedClients: Bench = {
  title: 'Clients, simulated',
  async run() {
    const rows = [...(await simulate(3, crowd)), ...(await simulate(1, script))]
    for (const fault of ['crash', 'pause'] as const)
      for (const isLeader of [false, true]) rows.push(...(await simulate(3, (service) => failOver(service, fault, isLeader))))
    return {
      title: this.title,
      head: ['row', 'figure', 'goal', 'verdict'],
      rows,
      note: 'The processes take turns to write 200 bytes. The figures for one call do not include the idle traffic.',
    }
  },
}
