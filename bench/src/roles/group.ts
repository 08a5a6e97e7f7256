import { createNetwork, fileLog, groupKey, type JoinOptions, secretKey, type StateMachine } from '@mosaik/node'
import { LISTEN } from '../listen.ts'
import { serveLoads } from './load.ts'
import { now, readyMade, tell } from './role.ts'

export interface GroupOptions {
  readonly bootstrap: readonly string[]
  /** Listen addresses. Default: QUIC and TLS on loopback. */
  readonly listen?: readonly string[]
  readonly secretKey?: string
  /** Directory of the log. Default: the log is in memory. */
  readonly directory?: string
  /** Default: the preset `fast`, with `minMembers: 3`. */
  readonly consensus?: JoinOptions['consensus']
  /** Whether the member writes once at its start, and reports when that write is acknowledged. */
  readonly writes?: boolean
}

const MEMBERS = 3

/** Runs a member of a group of three, whose state is the number of its commands. */
export async function run(options: GroupOptions): Promise<void> {
  const { bootstrap, listen = LISTEN, directory, consensus = { preset: 'fast', minMembers: MEMBERS } } = options
  const network = await createNetwork('bench', {
    listen,
    secret: false, // one row puts the members on several machines
    discovery: { bootstrap },
    ...(options.secretKey !== undefined && { secretKey: secretKey(options.secretKey) }),
  })
  const storage = directory === undefined ? {} : { storage: fileLog(directory) }
  const group = network.groups.join({ key: groupKey('bench'), consensus, ...storage, machine: counter() })
  const command = readyMade()
  tell({ type: 'listening', addresses: network.local.addresses })
  serveLoads({ leads: () => group.isLeader, write: () => group.execute(command()), read: () => group.query(null) })
  if (options.writes === true) void group.execute(command()).then(() => tell({ type: 'written', at: now() }))
  await group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length >= MEMBERS)
  await group.when.leaderElected()
  tell({ type: 'ready', leads: group.isLeader })
}

function counter(): StateMachine<Uint8Array, null, number, number, number> {
  let count = 0
  return {
    name: 'bench',
    codecs: { command: { encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes } },
    apply: () => ++count,
    query: () => count,
    snapshot: () => count,
    install: (installed) => void (count = installed),
  }
}
