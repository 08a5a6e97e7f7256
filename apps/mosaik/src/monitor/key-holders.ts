/**
 * Decides whose reports about a group count. Any node of the network can report anything. So once a command has been passed a
 * group's key, it believes only the nodes that prove that they have the full key.
 */
import { databaseIdOf, groupKeyOf, mayOpen } from '@mosaik/collections/internal'
import { type Endpoint, type GroupId, type Logger, MosaikError, type PeerId, shortId, type StoreId } from '@mosaik/core'
import { warnOnce } from '@mosaik/core/internal'
import type { NodeReport } from '@mosaik/inspect'
import { groupKey, type GroupKey } from '@mosaik/raft'
import { hashOfKey, keysHeldBy } from '@mosaik/raft/internal'
import { sanitize } from '../terminal/text.ts'
import type { ReportScreen } from './monitor.ts'
import { type ObservedNode, shortPeer } from './observed-node.ts'

/** Maximum number of nodes that are asked for proofs at the same time. */
const MAX_CONCURRENT_PROOFS = 24

/** The texts that a command has been passed. Each may be a read key. */
export interface Secrets {
  /** The secrets of databases and collections. */
  readonly secrets?: readonly (string | undefined)[]
  /** The texts of the other groups' keys. */
  readonly groupSecrets?: readonly (string | undefined)[]
}

type Reports = ReadonlyMap<PeerId, NodeReport>
type KeysByGroup = ReadonlyMap<GroupId, readonly GroupKey[]>

export class KeyHolders implements ReportScreen {
  readonly #endpoint: Endpoint
  readonly #logger: Logger
  readonly #secrets = new Set<string>()
  readonly #groupKeys = new Map<string, GroupKey>()
  /** The nodes that have proved each group's key in the last poll. A group stays here when they vanish, so that no other node can take their place. */
  readonly #holders = new Map<GroupId, ReadonlySet<PeerId>>()
  /** The hashes of the keys that a node has proved for some group. */
  readonly #provedKeys = new Set<string>()
  /** The nodes that were asked for proofs in the last poll, and have sent no answer. */
  readonly #unanswered = new Set<PeerId>()

  constructor(endpoint: Endpoint, logger: Logger) {
    this.#endpoint = endpoint
    this.#logger = logger
  }

  /** Makes the following polls ask for proofs of these keys. */
  expect({ secrets = [], groupSecrets = [] }: Secrets): void {
    for (const secret of secrets) if (secret) this.#secrets.add(secret)
    for (const secret of groupSecrets) if (secret) this.#groupKeys.set(secret, groupKey(secret))
  }

  /** Whether the overview describes this group only by the reports of nodes that have its full key. */
  isProved(group: GroupId): boolean {
    return this.#holders.has(group)
  }

  /** Whether a node has proved any of the keys, in any poll. */
  get hasFoundAnyGroup(): boolean {
    return this.#provedKeys.size > 0
  }

  /** Whether a node has proved, in any poll, that a group has this key. */
  hasFoundGroupOf(groupSecret: string): boolean {
    return this.#provedKeys.has(hashOfKey(groupKey(groupSecret)))
  }

  /** Whether a node's report may have been ignored only because the node was too busy to prove its keys. */
  hasNotAnswered(peer: PeerId): boolean {
    return this.#unanswered.has(peer)
  }

  /** Call this before the description of a group with a secret is stored, or used for a write. Throws `ERR_NOT_SERVED`. */
  assertProved(group: GroupId): void {
    if (this.isProved(group)) return
    const why = `no node that reports the group ${shortId(group)} has proved that it has the full key`
    throw new MosaikError('ERR_NOT_SERVED', `${why}, so the reports may be false; try again, and pass -v to see why a proof has failed`)
  }

  async examine(reports: Reports, signal: AbortSignal): Promise<void> {
    if (this.#secrets.size + this.#groupKeys.size === 0) return
    this.#unanswered.clear()
    const proofs = await this.#collectProofs(reports, signal)
    for (const group of this.#holders.keys()) this.#holders.set(group, new Set())
    for (const [group, keys] of proofs) {
      for (const key of keys.values()) this.#provedKeys.add(hashOfKey(key))
      const isUnanimous = new Set(keys.values().map(hashOfKey)).size === 1
      this.#holders.set(group, new Set(isUnanimous ? keys.keys() : []))
      if (isUnanimous) continue
      const effect = 'so this command believes none of them; pass only the key of that group'
      warnOnce(this.#logger, `the nodes that report the group ${shortId(group)} have proved different keys, ${effect}`)
    }
    this.#warnOfIgnored(reports)
  }

  /** Keeps the node's announcements in the catalog, because the next poll must ask it again. */
  apply(node: ObservedNode): ObservedNode {
    if (this.#holders.size === 0) return node
    const { peerId, names, failed, report } = node
    const counts = (group: GroupId | undefined): boolean => this.#counts(peerId, group)
    return {
      ...node,
      names: new Map(names.entries().filter(([id]) => counts(id))),
      ...(failed && { failed: failed.filter(({ id }) => counts(id)) }),
      report: report && {
        ...report,
        groups: report.groups.filter(({ id }) => counts(id)),
        groupList: report.groupList.filter(({ id, role }) => role === 'stored' || counts(id)),
        collections: report.collections.filter(({ group }) => counts(group)),
        disks: report.disks.map((disk) => ({ ...disk, groups: disk.groups.filter(counts) })),
        ...(report.databases && { databases: report.databases.filter(({ group }) => counts(group)).map((each) => this.#own(each)) }),
        ...(report.clientOf && { clientOf: report.clientOf.filter(({ group }) => counts(group)).map((each) => this.#own(each)) }),
      },
    }
  }

  #counts(peer: PeerId, group: GroupId | undefined): boolean {
    return group === undefined || (this.#holders.get(group)?.has(peer) ?? true)
  }

  /** Each collection names its own group, so the report of one database could otherwise describe the collections of another. */
  #own<T extends Pick<NonNullable<NodeReport['clientOf']>[number], 'group' | 'collections'>>(database: T): T {
    return { ...database, collections: database.collections.filter(({ group }) => group === database.group) }
  }

  /** Returns, for each group, the key that each node has proved. */
  async #collectProofs(reports: Reports, signal: AbortSignal): Promise<Map<GroupId, Map<PeerId, GroupKey>>> {
    const described = new Map(reports.entries().map(([peer, report]) => [peer, this.#keysByDescription(report)]))
    // A client's report does not say from which id the key derives, so it is asked for each key that another report suggests.
    const suggested = new Map<GroupId, Map<string, GroupKey>>()
    for (const [group, keys] of described.values().flatMap((each) => each))
      for (const key of keys) suggested.getOrInsertComputed(group, () => new Map()).set(hashOfKey(key), key)
    const otherKeys = (group: GroupId): GroupKey[] => [...this.#groupKeys.values(), ...(suggested.get(group)?.values() ?? [])]

    const proofs = new Map<GroupId, Map<PeerId, GroupKey>>()
    const waiting = reports.entries()
    const askOn = async (): Promise<void> => {
      for (const [peer, report] of waiting) {
        const candidates = new Map(groupsIn(report).map((group) => [group, described.get(peer)?.get(group) ?? otherKeys(group)]))
        for (const [group, key] of await keysHeldBy(this.#endpoint, peer, candidates, signal, () => this.#unanswered.add(peer)))
          proofs.getOrInsertComputed(group, () => new Map()).set(peer, key)
      }
    }
    await Promise.all(Array.from({ length: MAX_CONCURRENT_PROOFS }, askOn))
    return proofs
  }

  /** Returns the possible keys of a node's databases and standalone collections. One without a secret has none that is worth a proof. */
  #keysByDescription({ databases = [], collections }: NodeReport): KeysByGroup {
    const keysOf = (owner: StoreId, hasSecret: boolean): GroupKey[] =>
      hasSecret ? [...this.#secrets].filter((secret) => mayOpen(owner, secret)).map((secret) => groupKeyOf(owner, secret)) : []
    return new Map([
      ...databases.map(({ group, id, definition }) => [group, keysOf(databaseIdOf(id), definition.hasSecret)] as const),
      ...collections.map(({ group, id, definition }) => [group, keysOf(id, definition.hasSecret)] as const),
    ])
  }

  #warnOfIgnored(reports: Reports): void {
    const believed = new Set(
      reports
        .entries()
        .flatMap(([peer, report]) => settingsIn(report).flatMap(({ group, text }) => (this.#counts(peer, group) ? text : []))),
    )
    for (const [peer, report] of reports) {
      // A client with a read key is not a fault, so it causes a warning only if its settings would have made a difference.
      const differing = settingsIn(report).filter(({ text }) => !believed.has(text))
      const claimed = [...replicatedIn(report), ...differing.map(({ group }) => group)]
      const ignored = new Set(claimed.filter((group) => !this.#counts(peer, group)))
      const node = sanitize(`${report.node.label ?? shortPeer(peer)} (${peer})`)
      for (const group of ignored)
        warnOnce(
          this.#logger,
          `${node} has not proved that it has the full key of the group ${shortId(group)}, so this command ignores its data and settings. If that node is yours and runs 0.14, upgrade it`,
        )
    }
  }
}

/** Returns the groups of which a node claims to be a member. */
function replicatedIn({ groups, groupList, databases = [], collections }: NodeReport): GroupId[] {
  const listed = groupList.flatMap(({ id, role }) => (role === 'member' ? (id ?? []) : []))
  return [...groups.map(({ id }) => id), ...listed, ...[...databases, ...collections].map(({ group }) => group)]
}

/** Returns the groups of which a node claims to be a member or a client. */
function groupsIn(report: NodeReport): GroupId[] {
  const listed = report.groupList.flatMap(({ id, role }) => (role === 'client' ? (id ?? []) : []))
  return [...replicatedIn(report), ...listed, ...(report.clientOf ?? []).map(({ group }) => group)]
}

/** Returns each option, such as a topic's `retention`, that a node reports for a collection of a database. */
function settingsIn({ databases = [], clientOf = [] }: NodeReport): { readonly group: GroupId; readonly text: string }[] {
  return [...databases, ...clientOf]
    .flatMap(({ collections }) => collections)
    .flatMap(({ group, id, definition }) =>
      Object.entries(definition.options)
        .filter(([name, value]) => name !== 'version' && value !== undefined)
        .map((option) => ({ group, text: JSON.stringify([group, id, option]) })),
    )
}
