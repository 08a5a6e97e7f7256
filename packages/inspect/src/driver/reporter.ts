import { type ConnectionInfo, type GroupId, isPeerId, MosaikError, type PeerId } from '@mosaik/core'
import { deadline, type OpenGroup, policyDigest, reportedText, scalarOptions } from '@mosaik/core/internal'
import type { DescribedCollection, DescribedGroup, DescribedSpace, DescribedStream, DescribedTraffic } from '../described.ts'
import { functionReports } from '../logic/calls.ts'
import type { EventHistory } from '../logic/event-history.ts'
import { reportedGroups, reportedReason, reportedStores, roomOf } from '../logic/group-list.ts'
import { MAX_ITEMS, MAX_REPORT_DETAILS } from '../logic/limits.ts'
import { withoutFunctionName, withoutGroupNames } from '../logic/withheld-names.ts'
import type {
  ClientReport, CollectionReport, DatabaseReport, DiskReport, FunctionReport, GroupReport, LinkReport, NodeFacts, NodeReport, StreamReport, Traffic,
} from '../report.ts' // prettier-ignore
import type { Inspected } from '../types.ts'

/** Timeout for reading a disk's usage, in ms. A slower disk, such as an unreachable network mount, is not reported. */
const DISK_MS = 1000
/**
 * Maximum number of peers whose round-trip time is measured for one report. Peers whose time is already known do not
 * count towards the limit.
 */
const MAX_MEASURED = 32

/** Assembles a report from the descriptions that a node's components provide. */
export class NodeReporter {
  readonly #node: Inspected
  readonly #history: EventHistory
  readonly #areNamesShown: boolean

  constructor(node: Inspected, history: EventHistory, areNamesShown: boolean) {
    this.#node = node
    this.#history = history
    this.#areNamesShown = areNamesShown
  }

  async report(): Promise<NodeReport> {
    const { discovery, streams, groups, collections } = this.#node
    const { clock } = discovery.endpoint
    const [links, disks] = await Promise.all([this.#links(), this.#disks(groups?.describe() ?? []), this.#findStores()])
    const list = groups?.list?.() ?? []
    const unopenedStores = reportedStores(list, this.#areNamesShown)
    const open = list.filter((group) => group.role !== 'stored')
    const functions = this.#functions()
    const { databases, clientOf } = this.#databases(open)
    const memory = collections?.describeMemory?.()
    const undialable = discovery.undialable?.slice(0, MAX_ITEMS.links) ?? []
    const warnings = discovery.endpoint.warnings?.() ?? []
    return {
      at: clock.now(),
      node: this.#facts(),
      links,
      ...(undialable.length > 0 && { undialable }),
      streams: streams?.describe().map((stream) => this.#stream(stream)) ?? [],
      ...(functions.length > 0 && { functions }),
      groupList: reportedGroups(list, this.#areNamesShown),
      groups: groups?.describe().map((group) => this.#group(group)) ?? [],
      collections: collections?.describe().map((collection) => this.#collection(collection)) ?? [],
      ...(databases.length > 0 && { databases }),
      ...(clientOf.length > 0 && { clientOf }),
      ...(memory !== undefined && { memory }),
      ...(discovery.urgentTicket !== undefined && { ticket: discovery.urgentTicket }),
      warnings: this.#areNamesShown ? warnings : withoutGroupNames(warnings.map(withoutFunctionName), open),
      disks: disks.map((disk) => ({ ...disk, room: roomOf(disk, open) })),
      ...(unopenedStores !== undefined && { unopenedStores }),
      history: this.#history
        .events(clock.monotonic())
        .map((event) => ('group' in event ? { ...event, name: this.#named(event.name) } : event)),
      omitted: {},
    }
  }

  #facts(): NodeFacts {
    const { endpoint, me } = this.#node.discovery
    const { label, version, mosaik } = me.about ?? {}
    return {
      peerId: me.peerId,
      label,
      version,
      mosaik,
      startedAt: me.startedAt,
      platform: label === undefined ? undefined : endpoint.program?.platform,
      addresses: endpoint.addresses,
      isOnline: endpoint.online.value,
      ...(endpoint.isLoopbackByDefault === true && { isLoopbackByDefault: true }),
    }
  }

  async #links(): Promise<readonly LinkReport[]> {
    const { discovery } = this.#node
    const { endpoint } = discovery
    const peers = [...endpoint.connections.value]
    const unknown = peers.filter((peer) => discovery.rtt(peer) === undefined).slice(0, MAX_MEASURED)
    const measured = await Promise.all(unknown.map((peer) => discovery.measureRtt(peer, { once: true }).catch(() => undefined)))
    const times = new Map<PeerId, number | undefined>(unknown.map((peer, i) => [peer, measured[i]]))
    return peers.map((peer) => linkTo(peer, endpoint.connection?.(peer), times.get(peer) ?? discovery.rtt(peer)))
  }

  #stream({ name, stats, peers, ...stream }: DescribedStream): StreamReport {
    return {
      ...stream,
      name: this.#named(name),
      total: trafficOf(stats),
      rate: undefined,
      peers: peers.map(({ peerId, state, stats: passed, queued }) => ({
        peerId,
        isConnected: state === 'connected',
        total: trafficOf(passed),
        rate: undefined,
        queued,
      })),
      omittedPeers: 0,
    }
  }

  #functions(): readonly FunctionReport[] {
    const { discovery, functions } = this.#node
    const isPresent = (peer: PeerId): boolean => peer === discovery.me.peerId || discovery.catalog.value.has(peer)
    return functionReports(functions?.describe() ?? []).map((each) => ({
      ...each,
      name: this.#named(each.name),
      peers: each.peers.filter(({ peerId }) => isPresent(peerId)),
    }))
  }

  #group({ name, store, voters, members, missing, snapshotError, ...group }: DescribedGroup): GroupReport {
    return {
      ...group,
      name: this.#named(name),
      members: members.map(({ peerId, standing, isReachable, lag, silence, zone, rulesVersion, reason }) => ({
        peerId,
        standing,
        isReachable,
        lag,
        silence,
        zone,
        rulesVersion,
        reason,
      })),
      missing: missing && reportedText(missing),
      ...(snapshotError !== undefined && { snapshotError: 'its own log says why' }),
      omittedMembers: 0,
      voters,
      mayLose: voters.up - voters.needed,
      isDurable: store.durable,
      stored: store.last.index,
    }
  }

  /** Clients have a list of their own, because release 0.6 takes each item of `databases` for a replica. */
  #databases(open: readonly OpenGroup[]): { readonly databases: DatabaseReport[]; readonly clientOf: ClientReport[] } {
    const all = this.#node.collections?.describeDatabases?.() ?? []
    const limit = Math.floor(MAX_ITEMS.collections / all.length)
    const databases: DatabaseReport[] = []
    const clientOf: ClientReport[] = []
    for (const { largest, client, ...description } of all) {
      const database = this.#replica(description)
      const collections = largest(limit).map((collection) => this.#collection(collection))
      if (client === undefined) databases.push({ ...database, collections, ...(collections.length === limit && { isCutShort: true }) })
      else {
        const listed = open.find(({ id, state }) => id === database.group && state !== 'full')
        const missing = listed && reportedReason(listed, this.#areNamesShown)
        const policy = policyDigest([description.options.requireTicket ?? []].flat(), database.group)
        clientOf.push({ name: database.name, group: database.group, replica: client.replica, missing, policy, collections })
      }
    }
    return { databases, clientOf }
  }

  #collection(collection: DescribedCollection): CollectionReport {
    return { ...this.#replica(collection), kind: collection.kind }
  }

  #replica({
    name,
    isOnline,
    options,
    displaced,
    details,
    ...collection
  }: Omit<DescribedCollection, 'kind'>): Omit<CollectionReport, 'kind'> {
    const { version, consensus, sync, capacity, secret, requireTicket, retention, attempts, backoff } = options
    const validators = [requireTicket ?? []].flat().length
    const isPublic = secret === undefined && validators === 0
    return {
      ...collection,
      name: secret === undefined ? this.#named(name) : undefined,
      isCurrent: isOnline,
      ...(displaced !== undefined && { displaced: this.#areNamesShown ? displaced : { count: displaced.count, latest: [] } }),
      ...(isPublic && details !== undefined && { details: details(this.#areNamesShown ? MAX_REPORT_DETAILS : 0) }),
      definition: {
        options: scalarOptions({ version, consensus, sync, capacity, retention, attempts, backoff }),
        hasSecret: secret !== undefined,
        validators,
      },
    }
  }

  async #disks(groups: readonly DescribedGroup[]): Promise<readonly DiskReport[]> {
    const { clock } = this.#node.discovery.endpoint
    const spaceOf = async ({ id, store }: DescribedGroup): Promise<(readonly [GroupId, DescribedSpace])[]> => {
      if (store.space === undefined) return []
      try {
        return [[id, await deadline(clock, DISK_MS, async () => store.space?.() as Promise<DescribedSpace>, late)]]
      } catch {
        return [] // Leave this disk out of the report. The group that writes to the disk reports the failure itself.
      }
    }
    const disks = new Map<string, DiskReport>()
    for (const [id, { device, directory, free, size }] of (await Promise.all(groups.map(spaceOf))).flat()) {
      const known = disks.get(device)
      disks.set(device, { path: known?.path ?? this.#named(directory), groups: [...(known?.groups ?? []), id], free, size })
    }
    return [...disks.values()]
  }

  /** A report without the unopened stores is better than none. */
  async #findStores(): Promise<void> {
    const { discovery, groups } = this.#node
    await deadline(discovery.endpoint.clock, DISK_MS, async () => groups?.findStores?.(), late).catch(() => undefined)
  }

  #named(name: string | undefined): string | undefined {
    return this.#areNamesShown ? name?.toWellFormed() : undefined
  }
}

function late(): Error {
  return new MosaikError('ERR_TIMEOUT', `reading the disk for the inspection report took more than ${DISK_MS} ms`)
}

function trafficOf({ datums, bytes, dropped }: DescribedTraffic): Traffic {
  return { items: datums, bytes, dropped }
}

/** Describes a connection. Its transport and relay are derived from its address. */
export function linkTo(peerId: PeerId, connection: ConnectionInfo | undefined, rtt: number | undefined): LinkReport {
  const address = connection?.address
  return {
    peerId,
    address,
    transport: address === undefined ? 'other' : address.includes('/quic') ? 'quic' : address.includes('/tcp/') ? 'tcp' : 'other',
    relay: relayIn(address),
    direction: connection?.direction,
    rtt,
  }
}

/** Returns the relay's peer id from a relayed address, which is the relay's address followed by `/p2p-circuit`. */
function relayIn(address = ''): PeerId | undefined {
  const id = /\/p2p\/([^/]+)\/p2p-circuit/.exec(address)?.[1]
  return isPeerId(id) ? id : undefined
}
