import { mkdtemp, rm } from 'node:fs/promises'
import { existsSync, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startChild } from '../../child.ts'
import type { Child, Launcher } from '../../child.ts'
import { LISTEN } from '../../listen.ts'
import { EtcdCluster, hasEtcd } from '../../peers/etcd.ts'
import { hasNats } from '../../peers/jetstream.ts'
import { progress } from '../../table.ts'
import { startMembers } from './members.ts'

/** A running cluster, with the processes that can call it. `leader` is the process that calls at the leader. */
export interface Running extends AsyncDisposable {
  readonly leader: Child
  /** The process that calls at a follower. */
  readonly follower?: Child
  /** The servers and callers whose CPU time is counted. */
  readonly pids: readonly number[]
}

/** The processes of a running cluster, without the means to stop them. */
export type Processes = Omit<Running, keyof AsyncDisposable>

export type Storage = 'memory' | 'disk'

const SHARED_MEMORY = '/dev/shm'
const TMPFS = 0x01021994

/** Returns a directory for a cluster's data: in shared memory for 'memory', and on a real disk for 'disk'. */
export function roomFor(storage: Storage): string {
  if (storage === 'memory') return existsSync(SHARED_MEMORY) ? SHARED_MEMORY : tmpdir()
  return statfsSync(tmpdir()).type === TMPFS ? process.cwd() : tmpdir()
}

export function sayWhoIsMissing(): void {
  if (!hasEtcd) progress('etcd is not installed (Debian: etcd-server): its rows are left out')
  if (!hasNats) progress('nats-server is not installed: its rows are left out')
}

export async function startGroup(
  row: string,
  storage: Storage,
  launch: Launcher = startChild,
  listen: readonly string[] = LISTEN,
): Promise<Running> {
  const room = storage === 'disk' ? await mkdtemp(join(roomFor(storage), 'bench-groups-')) : undefined
  const members = await startMembers(
    row,
    (n) => ({ listen, ...(room !== undefined && { directory: join(room, String(n)) }) }),
    () => launch,
  )
  return {
    ...(await members.roles()),
    pids: members.pids,
    async [Symbol.asyncDispose]() {
      await members[Symbol.asyncDispose]()
      if (room !== undefined) await rm(room, { recursive: true, force: true })
    },
  }
}

export async function startEtcd(row: string, storage: Storage): Promise<Running> {
  const cluster = await EtcdCluster.start(roomFor(storage))
  return called(cluster, async () => {
    const { leader, follower } = await cluster.roles()
    return [startChild(row, 'etcd-load', { port: leader.port }), startChild(row, 'etcd-load', { port: follower.port })]
  })
}

export interface Servers extends AsyncDisposable {
  readonly pids: readonly number[]
}

/** Starts the callers of `servers`. The first calls at the leader, and the optional second at a follower. */
async function called(servers: Servers, start: () => Promise<readonly Child[]>): Promise<Running> {
  let callers: readonly Child[] = []
  const end = async (): Promise<void> => {
    await Promise.all(callers.map((child) => child.stop()))
    await servers[Symbol.asyncDispose]()
  }
  try {
    callers = await start()
    await Promise.all(callers.map((child) => child.next('ready')))
    const [leader, follower] = callers as readonly [Child, Child?]
    const pids = [...servers.pids, ...callers.map(({ pid }) => pid)]
    return { leader, ...(follower !== undefined && { follower }), pids, [Symbol.asyncDispose]: end }
  } catch (error) {
    await end()
    throw error
  }
}
