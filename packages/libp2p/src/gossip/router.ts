import { createHash } from 'node:crypto'
import type { GossipSub, GossipSubComponents } from '@libp2p/gossipsub'
import { MAX_GOSSIP_BYTES } from '@mosaik/core'
import type { GossipStreams } from './streams.ts'

/** The router mends its meshes this often while something changes, ms, and this often while nothing does. */
export const BUSY_MS = 2_000
export const QUIET_MS = 10_000
/** A change keeps the router busy for this long: it takes 15 heartbeats until a peer that was pruned may come back. */
const SETTLING_MS = 30_000
/** More messages than this between two heartbeats keep it busy, too: its caches are emptied by heartbeats. */
const FEW_MESSAGES = 64

/**
 * When the gossip router's next heartbeat is due. Peers are grafted as they join and messages pushed at once, so a router
 * that has everyone in its mesh has nothing to do between changes; but each heartbeat of each node costs CPU for ever.
 */
export class HeartbeatSchedule {
  #changedAt: number
  #messages = 0

  constructor(now: number) {
    this.#changedAt = now
  }

  /** Peers, subscriptions or meshes have changed. */
  changed(now: number): void {
    this.#changedAt = now
  }

  message(): void {
    this.#messages++
  }

  /** Called at a heartbeat. `isMeshComplete`: every subscriber is in the mesh, so that nobody has to be told of messages. */
  next(now: number, isMeshComplete: boolean): number {
    const messages = this.#messages
    this.#messages = 0
    const isQuiet = now - this.#changedAt > SETTLING_MS && messages <= (isMeshComplete ? FEW_MESSAGES : 0)
    return isQuiet ? QUIET_MS : BUSY_MS
  }
}

/** The newest version of the protocol, and no other: both ends are Mosaik. */
export const GOSSIP_PROTOCOL = '/meshsub/1.2.0'
/** Largest RPC that is read: a message, or an answer to IWANT with several. */
const MAX_RPC_BYTES = 16 * MAX_GOSSIP_BYTES

/**
 * How the mesh is built. A node looks for 4 to 6 peers and lets up to 256 graft it: so a hub carries all its leaves (the
 * usual cap of 12 makes 30 leaves of one hub wait seconds for IHAVE rounds), while dense networks stay sparse.
 */
const MESH = { D: 6, Dlo: 4, Dhi: 256, Dscore: 4, Dout: 2, Dlazy: 6 } as const

/** Loads and creates the gossipsub router, not started yet. `score` is what is held against a peer, 0 or less. */
export async function createRouter(
  components: GossipSubComponents,
  gossipStreams: GossipStreams,
  score: (peer: string) => number,
): Promise<GossipSub> {
  const { gossipsub, StrictNoSign } = await import('@libp2p/gossipsub')
  return gossipsub({
    ...MESH,
    protocols: [GOSSIP_PROTOCOL],
    globalSignaturePolicy: StrictNoSign,
    msgIdFn: ({ topic, data }) => createHash('sha256').update(topic).update('\0').update(data).digest().subarray(0, 20),
    fallbackToFloodsub: false,
    floodPublish: true,
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    emitSelf: false,
    heartbeatInterval: BUSY_MS,
    // A rejoin (leave, then join) is back in the mesh after a second or two instead of ten.
    unsubcribeBackoff: 1_000,
    pruneBackoff: 10_000,
    maxInboundDataLength: MAX_RPC_BYTES,
    maxTopicBytesPerPeer: 64 * 1024,
    decodeRpcLimits: {
      maxSubscriptions: 64,
      maxMessages: 1_024,
      maxIhaveMessageIDs: 5_000,
      maxIwantMessageIDs: 5_000,
      maxIdontwantMessageIDs: 512,
      maxControlMessages: 1_024,
      maxPeerInfos: 0,
    },
    tagMeshPeers: false,
    // Only faults count, ours and the router's (broken IWANT promises, grafts against a prune). Many nodes behind one
    // address are normal here, so the penalty on that is off; so are the rewards, which need traffic to mean anything.
    scoreParams: { appSpecificScore: score, appSpecificWeight: 1, IPColocationFactorWeight: 0, decayInterval: 30_000, retainScore: 60_000 },
    scoreThresholds: { gossipThreshold: -10, publishThreshold: -50, graylistThreshold: -80 },
  })({
    privateKey: components.privateKey,
    peerId: components.peerId,
    peerStore: components.peerStore,
    connectionManager: components.connectionManager,
    logger: components.logger,
    registrar: gossipStreams.registrar,
  })
}

/** What the router sends. Besides messages there are subscriptions, and control messages, which are added on the way out. */
interface Rpc {
  readonly subscriptions: readonly unknown[]
  readonly messages: readonly { readonly data?: Uint8Array }[]
  readonly control?: unknown
}

interface Internals {
  start(): Promise<void>
  stop(): Promise<void>
  heartbeat(): Promise<void>
  readonly status: { readonly heartbeatTimeout?: NodeJS.Timeout }
  /** Who is in the mesh of each topic that was joined. */
  readonly mesh: ReadonlyMap<string, ReadonlySet<string>>
  readonly streamsOutbound: ReadonlyMap<string, unknown>
  sendRpc(peer: string, rpc: Rpc): boolean
}
const internals = (router: GossipSub): Internals => router as unknown as Internals

/** Starts it without its own clock: heartbeats are the caller's to run. */
export async function startRouter(router: GossipSub): Promise<void> {
  await internals(router).start()
  clearTimeout(internals(router).status.heartbeatTimeout)
}

/** A batch is sent when it has this many bytes or messages: far below what peers read at once. */
const BATCH_BYTES = 4 * MAX_GOSSIP_BYTES
const BATCH_MESSAGES = 256

/**
 * Has the router send in one piece what it has for a peer in one turn. Renewals of many nodes come together, and each of them would be framed, sent, read and taken
 * apart by itself.
 */
export function batchMessages(router: GossipSub, turn: (task: () => void) => void): void {
  const inner = internals(router)
  const send = inner.sendRpc.bind(router)
  const batches = new Map<string, { readonly messages: Rpc['messages'][number][]; bytes: number }>()
  const flush = (peer: string): void => {
    const messages = batches.get(peer)?.messages
    batches.delete(peer)
    if (messages !== undefined) send(peer, { subscriptions: [], messages })
  }
  inner.sendRpc = (peer, rpc) => {
    if (rpc.messages.length === 0 || rpc.subscriptions.length > 0 || rpc.control !== undefined) {
      flush(peer) // in order
      return send(peer, rpc)
    }
    if (!inner.streamsOutbound.has(peer)) return false
    if (batches.size === 0) turn(() => [...batches.keys()].forEach(flush))
    const batch = batches.get(peer) ?? { messages: [], bytes: 0 }
    batches.set(peer, batch)
    batch.messages.push(...rpc.messages)
    for (const { data } of rpc.messages) batch.bytes += data?.byteLength ?? 0
    if (batch.bytes >= BATCH_BYTES || batch.messages.length >= BATCH_MESSAGES) flush(peer)
    return true
  }
}

export const stopRouter = (router: GossipSub): Promise<void> => internals(router).stop()
export const runHeartbeat = (router: GossipSub): Promise<void> => internals(router).heartbeat()

/** Every subscriber of every topic that was joined is in its mesh. */
export function isMeshComplete(router: GossipSub): boolean {
  for (const [topic, mesh] of internals(router).mesh) if (router.getSubscribers(topic).length > mesh.size) return false
  return true
}
