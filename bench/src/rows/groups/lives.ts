import { peerIdOf, secretKey } from '@mosaik/node'
import type { JoinOptions } from '@mosaik/node'
import { EtcdClient } from '../../peers/etcd-client.ts'
import { EtcdCluster } from '../../peers/etcd.ts'
import type { EtcdMember } from '../../peers/etcd.ts'
import { until } from '../../peers/until.ts'
import { pause } from '../../pause.ts'
import { freeUdpPorts } from '../../ports.ts'
import { now } from '../../roles/role.ts'
import { SOURCE_ROLES, startChild } from '../../child.ts'
import { Machines } from '../../machines.ts'
import type { Child, Launcher } from '../../child.ts'
import { roomFor } from './contenders.ts'
import { Members, startMembers } from './members.ts'

const MEMBERS = 3
const PROBE_MS = 10
const SETTLE_MS = 500
const BACK_MS = 60_000
/** Default timing. The group waits for three members before it bootstraps, as etcd does. */
export const DEFAULT: JoinOptions['consensus'] = { minMembers: MEMBERS }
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

export async function etcdBeginning(): Promise<number> {
  const begun = now()
  await using cluster = await EtcdCluster.start(roomFor('memory'))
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

export async function etcdMachineLoss(row: string): Promise<number> {
  using machines = new Machines(MEMBERS)
  await using cluster = await EtcdCluster.start(roomFor('memory'), machines)
  const { leader, follower } = await cluster.roles()
  return await withCaller(row, 'etcd-load', follower.port, (caller) =>
    outage(caller, () => machines.disconnect(cluster.members.indexOf(leader) + 1)),
  )
}

export async function etcdDeath(row: string): Promise<number> {
  await using cluster = await EtcdCluster.start(roomFor('memory'))
  const { leader, follower } = await cluster.roles()
  return await withCaller(row, 'etcd-load', follower.port, (caller) => outage(caller, () => leader.process.kill('SIGKILL')))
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
