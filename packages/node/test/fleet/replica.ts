/** A process of a service with `replicas: 3`. It runs the commands of its parent, and closes at SIGTERM. */
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { createNetwork, defineMap } from '../../src/index.ts'

export interface ReplicaArguments {
  readonly dataDir: string | false
  readonly isFast: boolean
}

export interface ReplicaCommands {
  /** Resolves with true once the write is acknowledged, and with false if the call fails. */
  insert(key: string, value: string): Promise<boolean>
  entries(): Record<string, string>
  status(): {
    readonly peerId: string
    readonly isReady: boolean
    readonly lineage: string | undefined
    /** The voters' peer ids. Empty unless this process leads. */
    readonly voters: readonly string[]
  }
}

/** Short waits, but few heartbeats: ten processes share the machine. */
const FAST = { preset: 'fast', heartbeatInterval: 400, electionTimeout: 1_200 } as const

process.on('disconnect', () => process.exit(1))
const { dataDir, isFast } = JSON.parse(process.argv[2] as string) as ReplicaArguments
const network = await createNetwork('fleet', { zeroConfig: 'machine', listen: [LOOPBACK.tls], replicas: 3, dataDir, closeOnSignal: true })
const orders = network.database('shop', isFast ? { consensus: FAST } : {}).writer(defineMap<string, string>('orders'))
const { group } = orders

const commands: ReplicaCommands = {
  insert: (key, value) =>
    orders.insert(key, value, { timeout: isFast ? '1s' : '5s' }).then(
      () => true,
      () => false,
    ),
  entries: () => Object.fromEntries(orders.entries()),
  status: () => ({
    peerId: network.local.id,
    isReady: network.isReady,
    lineage: group.lineage,
    voters: group.members.value.flatMap(({ peerId, standing }) => (group.isLeader && standing === 'voter' ? peerId : [])),
  }),
}

process.on('message', ([id, name, ...parameters]: [number, keyof ReplicaCommands, string, string]) => {
  void Promise.resolve(commands[name](...parameters)).then((result) => process.send?.([id, result]))
})
process.send?.([0])
