import { peerIdOf, secretKey } from '@mosaik/node'
import type { JoinOptions } from '@mosaik/node'
import { loadavg } from 'node:os'
import { EtcdClient } from '../../peers/etcd-client.ts'
import { EtcdCluster, hasEtcd } from '../../peers/etcd.ts'
import type { EtcdMember, EtcdTiming } from '../../peers/etcd.ts'
import { hasNats, JetStreamCluster } from '../../peers/jetstream.ts'
import { until } from '../../peers/until.ts'
import { pause } from '../../pause.ts'
import { freeUdpPorts } from '../../ports.ts'
import { now } from '../../roles/role.ts'
import { SOURCE_ROLES, startChild } from '../../child.ts'
import { canMakeMachines, Machines } from '../../machines.ts'
import type { Child, Launcher } from '../../child.ts'
import { fixed, median, quantile } from '../../stats.ts'
import { progress } from '../../table.ts'
import type { Bench } from '../../table.ts'
import { alternate } from '../alternate.ts'
import type { Figures, Trials } from '../alternate.ts'
import { ETCD, GROUPS, NATS, roomFor } from './contenders.ts'
import { goal } from './goals.ts'
import { Members, startMembers } from './members.ts'

const MEMBERS = 3
const PROBE_MS = 10
const SETTLE_MS = 500
const BACK_MS = 60_000
/** Time to observe after a graceful leave. Any outage has shown by then. */
const LEAVE_MS = 3_000
const TUNED: EtcdTiming = { heartbeatMs: 10, electionMs: 100 }
/** Default timing. The group waits for three members before it bootstraps, as etcd does. */
export const DEFAULT: JoinOptions['consensus'] = { minMembers: MEMBERS }
const FAST: JoinOptions['consensus'] = { preset: 'fast', minMembers: MEMBERS }
/** The same timing as the tuned etcd: a heartbeat every 10 ms, and an election timeout of 100 ms. */
const QUICK: JoinOptions['consensus'] = {
  ...{ minMembers: MEMBERS, heartbeatInterval: '10ms', heartbeatJitter: 3, maxMissedHeartbeats: 10 },
  ...{ electionTimeout: '100ms', electionJitter: '100ms', bootstrapDelay: '100ms' },
}

export const coldStart: Bench = {
  title: 'Groups: from nothing to the first write',
  async run({ runs }) {
    const load = loadavg()[0] ?? NaN
    const { rows } = await measured(this.title, runs, {
      [`${GROUPS}, default timing`]: (row) => beginning(row, DEFAULT),
      [`${GROUPS}, fast`]: (row) => beginning(row, FAST),
      ...(hasEtcd && { [`${ETCD}, default timing`]: () => etcdBeginning(), [`${ETCD}, tuned`]: () => etcdBeginning(TUNED) }),
      ...(hasNats && { [NATS]: natsBeginning }),
    })
    return {
      title: this.title,
      head: ['three processes started at once', 'ms, median', 'least', 'most'],
      rows,
      note: `${runs} runs; from the start of the first process to the acknowledgement of a write. Load before the start ${fixed(load, 2)}.`,
    }
  },
}

export const failOver: Bench = {
  title: 'Groups: the leader dies, or leaves',
  async run({ runs, trials }) {
    const load = loadavg()[0] ?? NaN
    if (!canMakeMachines) progress('network namespaces need root on Linux: the rows of a vanishing machine are left out')
    const died = await measured(this.title, trials, { [`${GROUPS}, default timing`]: (row) => death(row, DEFAULT) })
    const others = await measured(this.title, Math.min(runs, trials), {
      [`${GROUPS}, 10 / 100 ms`]: (row) => death(row, QUICK),
      ...(hasEtcd && {
        [`${ETCD}, 100 / 1000 ms`]: (row: string) => etcdDeath(row),
        [`${ETCD}, 10 / 100 ms`]: (row: string) => etcdDeath(row, TUNED),
      }),
      ...(hasNats && { [`${NATS}, memory`]: natsDeath }),
      ...(canMakeMachines && {
        [`${GROUPS}, default timing, machine vanishes`]: (row: string) => machineLoss(row, DEFAULT),
        [`${GROUPS}, fast, machine vanishes`]: (row: string) => machineLoss(row, FAST),
        [`${GROUPS}, 10 / 100 ms, machine vanishes`]: (row: string) => machineLoss(row, QUICK),
      }),
      ...(canMakeMachines &&
        hasEtcd && {
          [`${ETCD}, 100 / 1000 ms, machine vanishes`]: (row: string) => etcdMachineLoss(row),
          [`${ETCD}, 10 / 100 ms, machine vanishes`]: (row: string) => etcdMachineLoss(row, TUNED),
        }),
      [`${GROUPS}, default timing, polite leave`]: leave,
      ...(hasEtcd && { [`${ETCD}, 100 / 1000 ms, SIGTERM`]: etcdLeave }),
    })
    const [ours, oursQuick] = [medianOf(died.all, `${GROUPS}, default timing`), medianOf(others.all, `${GROUPS}, 10 / 100 ms`)]
    return {
      title: this.title,
      head: ['three members', 'ms, median', 'least', 'most'],
      rows: [...died.rows, ...others.rows],
      goals: [
        goal('less', 'the slowest trial, default timing', Math.max(...(died.all.get(`${GROUPS}, default timing`) ?? [NaN])), [100], ' ms'),
        goal('less', 'default ÷ etcd, default', ours / medianOf(others.all, `${ETCD}, 100 / 1000 ms`), [1, 0.4]),
        goal('less', '10 / 100 ms ÷ etcd, the same', oursQuick / medianOf(others.all, `${ETCD}, 10 / 100 ms`), [undefined, 1.3, 1]),
        goal('less', 'polite leave', medianOf(others.all, `${GROUPS}, default timing, polite leave`), [undefined, 50], ' ms'),
      ],
      note: `${trials} trials of the first row and ${Math.min(runs, trials)} of the others, one cluster at a time. A survivor issues a write every ${PROBE_MS} ms. A figure is the time from SIGKILL, or the first dropped packet, to the acknowledgement of the first write issued after it. For a polite leave, it is the longest time without an acknowledgement. Load before the start ${fixed(load, 2)}.`,
    }
  },
}

const medianOf = (all: ReadonlyMap<string, readonly number[]>, name: string): number => median(all.get(name) ?? [])

async function measured(title: string, trials: number, contenders: Trials): Promise<{ readonly all: Figures; readonly rows: string[][] }> {
  const all = await alternate(title, trials, contenders)
  const rows = [...all].map(([name, results]) => {
    const sorted = results.toSorted((a, b) => a - b)
    return [name, ...[median(results), quantile(sorted, 0), quantile(sorted, 1)].map((ms) => fixed(ms, 0))]
  })
  return { all, rows }
}

export async function beginning(row: string, consensus: JoinOptions['consensus'], launch: Launcher = startChild): Promise<number> {
  const ports = await freeUdpPorts(MEMBERS)
  const keys = ports.map((_, n) => `bench ${n}`)
  const listen = ports.map((port) => `/ip4/127.0.0.1/tcp/${port}/tls`)
  const bootstrap = listen.map((address, n) => `${address}/p2p/${peerIdOf(secretKey(keys[n] as string))}`)
  await using members = new Members(row, () => launch)
  const begun = now()
  const [first] = ports.map((_, n) =>
    members.start({ bootstrap, listen: [listen[n] as string], secretKey: keys[n] as string, consensus, writes: n === 0 }),
  ) as [Child]
  return (await first.next<{ at: number }>('written')).at - begun
}

export async function etcdBeginning(timing?: EtcdTiming): Promise<number> {
  const begun = now()
  await using cluster = await EtcdCluster.start(roomFor('memory'), timing)
  const { port } = cluster.members[0] as EtcdMember
  await until('a first write of etcd', async () => {
    const client = new EtcdClient(port)
    try {
      await client.put(Buffer.from('key'), Buffer.alloc(256), 1_000)
      return true
    } finally {
      client.close()
    }
  })
  return now() - begun
}

async function natsBeginning(): Promise<number> {
  const begun = now()
  await using cluster = await JetStreamCluster.start(roomFor('memory'), 'memory')
  await cluster.roles()
  return now() - begun
}

export async function death(row: string, consensus: JoinOptions['consensus'], launch: Launcher = startChild): Promise<number> {
  await using members = await startMembers(
    row,
    () => ({ consensus }),
    () => launch,
  )
  const { leader, follower } = await members.roles()
  return await outage(follower, () => leader.kill())
}

/**
 * Measures the outage when the leader's machine vanishes: all its packets are dropped. Its process keeps running,
 * because the namespaces share one process table. Members would see in that table that the process has ended, which is
 * impossible across real machines.
 */
export async function machineLoss(row: string, consensus: JoinOptions['consensus'], entry: string = SOURCE_ROLES): Promise<number> {
  using machines = new Machines(MEMBERS)
  const listenOf = (ip: string): string[] => [`/ip4/${ip}/udp/0/quic-v1`, `/ip4/${ip}/tcp/0/tls`]
  await using members = await startMembers(
    row,
    (n) => ({ consensus, listen: listenOf(machines.address(n + 1)) }),
    (n) => machines.launcher(n + 1, entry),
  )
  const { leader, follower } = await members.roles()
  return await outage(follower, () => machines.disconnect(members.children.indexOf(leader) + 1))
}

export async function etcdMachineLoss(row: string, timing?: EtcdTiming): Promise<number> {
  using machines = new Machines(MEMBERS)
  await using cluster = await EtcdCluster.start(roomFor('memory'), timing, machines)
  const { leader, follower } = await cluster.roles()
  return await withCaller(row, 'etcd-load', follower.port, (caller) =>
    outage(caller, () => machines.disconnect(cluster.members.indexOf(leader) + 1)),
  )
}

async function leave(row: string): Promise<number> {
  await using members = await startMembers(row, () => ({ consensus: DEFAULT }))
  const { leader, follower } = await members.roles()
  return await gap(follower, () => leader.tell({ type: 'leave' }))
}

export async function etcdDeath(row: string, timing?: EtcdTiming): Promise<number> {
  await using cluster = await EtcdCluster.start(roomFor('memory'), timing)
  const { leader, follower } = await cluster.roles()
  return await withCaller(row, 'etcd-load', follower.port, (caller) => outage(caller, () => leader.process.kill('SIGKILL')))
}

async function etcdLeave(row: string): Promise<number> {
  await using cluster = await EtcdCluster.start(roomFor('memory'))
  const { leader, follower } = await cluster.roles()
  return await withCaller(row, 'etcd-load', follower.port, (caller) => gap(caller, () => leader.process.kill('SIGTERM')))
}

async function natsDeath(row: string): Promise<number> {
  await using cluster = await JetStreamCluster.start(roomFor('memory'), 'memory')
  const { leader, follower } = await cluster.roles()
  return await withCaller(row, 'jetstream-load', follower.port, (caller) => outage(caller, () => leader.process.kill('SIGKILL')))
}

async function withCaller(row: string, role: string, port: number | string, work: (caller: Child) => Promise<number>): Promise<number> {
  const caller = startChild(row, role, { port })
  try {
    await caller.next('ready')
    return await work(caller)
  } finally {
    await caller.stop()
  }
}

/** Returns the ms from `kill` to the first acknowledgement of a write that was issued after it. */
async function outage(caller: Child, kill: () => void): Promise<number> {
  caller.tell({ type: 'probe', everyMs: PROBE_MS })
  await pause(SETTLE_MS)
  kill()
  const at = now()
  caller.tell({ type: 'mark', at })
  return (await caller.next<{ at: number }>('marked', BACK_MS)).at - at
}

/** Returns the longest time without an acknowledgement, in ms, within `LEAVE_MS` after calling `deed`. */
async function gap(caller: Child, deed: () => void): Promise<number> {
  caller.tell({ type: 'probe', everyMs: PROBE_MS })
  await pause(SETTLE_MS)
  const since = now()
  deed()
  await pause(LEAVE_MS)
  caller.tell({ type: 'gap', since })
  return (await caller.next<{ ms: number }>('gap')).ms
}
