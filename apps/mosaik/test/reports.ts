import { peerIdOf, secretKey, uniqueId } from '@mosaik/node'
import type { PeerId } from '@mosaik/node'
import type { CollectionReport, GroupReport, ListedGroupReport, MemberReport, NodeReport, StreamReport, Traffic } from '@mosaik/inspect'
import type { ObservedNode } from '../src/monitor/observed-node.ts'

/** The time of all reports. */
export const NOW: number = Date.parse('2026-01-31T12:00:00Z')
const peers = new Map<string, PeerId>()
/** Derives a stable peer id from a name. */
export const peer = (name: string): PeerId => {
  const known = peers.get(name) ?? peerIdOf(secretKey(name))
  peers.set(name, known)
  return known
}
export const traffic = (items: number, dropped = 0): Traffic => ({ items, bytes: items * 10, dropped })

/** Returns the list of groups that a node with these members and clients reports. */
function listOf({ groups = [], clientOf = [] }: Partial<NodeReport>): ListedGroupReport[] {
  const members = groups.map(({ id, name, kind, leader, missing }): ListedGroupReport => {
    const state = leader === undefined || missing !== undefined ? 'waiting' : 'serving'
    return { id, name, kind, role: 'member', state, reason: missing, machine: 'memory' }
  })
  const clients = clientOf.map(({ group: id, name, missing }): ListedGroupReport => {
    const state = missing === undefined ? 'serving' : 'waiting'
    return { id, name, kind: 'database', role: 'client', state, reason: missing, machine: 'memory' }
  })
  return [...members, ...clients]
}

/** Builds a node whose report is empty apart from the given parts, and the list of their groups. */
export function observedNode(name: string, parts: Partial<NodeReport> = {}, facts: Partial<ObservedNode> = {}): ObservedNode {
  const peerId = peer(name)
  const node = { peerId, label: name, version: '1.0.0', mosaik: '0.5.1', startedAt: NOW - 60_000, platform: undefined, addresses: [] }
  return {
    ...node,
    names: new Map(),
    streams: new Set((parts.streams ?? []).filter(({ role }) => role === 'producer').map(({ id }) => id)),
    functions: new Set((parts.functions ?? []).filter(({ role }) => role === 'handler').map(({ id }) => id)),
    groups: new Set((parts.groups ?? []).map(({ id }) => id)),
    unreachableSince: undefined,
    isVisitor: false,
    rtt: 1,
    drift: 0,
    problem: undefined,
    report: {
      at: NOW,
      node: { ...node, isOnline: true },
      links: [],
      streams: [],
      groupList: listOf(parts),
      groups: [],
      collections: [],
      warnings: [],
      disks: [],
      omitted: {},
      ...parts,
    },
    ...facts,
  }
}

/** Returns a copy of a node that has been unreachable for `ms`. */
export function unreachable(node: ObservedNode, ms = 5_000): ObservedNode {
  return { ...node, unreachableSince: NOW - ms, report: undefined }
}

export const member = (name: string, facts: Partial<MemberReport> = {}): MemberReport => ({
  peerId: peer(name),
  standing: 'voter',
  isReachable: true,
  lag: undefined,
  silence: undefined,
  ...facts,
})

export function group(name: string, facts: Partial<GroupReport> = {}): GroupReport {
  const members = facts.members ?? []
  const total = members.filter(({ standing }) => standing === 'voter').length
  const up = members.filter(({ standing, isReachable }) => standing === 'voter' && isReachable).length
  const needed = (total >> 1) + 1
  const voters = { total, up, needed }
  return {
    id: uniqueId(name),
    name,
    kind: 'group',
    role: 'voter',
    leader: undefined,
    term: 1,
    lineage: undefined,
    committed: 0,
    applied: 0,
    members,
    omittedMembers: 0,
    voters,
    mayLose: up - needed,
    missing: undefined,
    isDurable: false,
    ...facts,
  }
}

export const stream = (name: string, role: StreamReport['role'], facts: Partial<StreamReport> = {}): StreamReport => ({
  id: uniqueId(name),
  name,
  role,
  isOnline: true,
  total: traffic(0),
  rate: undefined,
  bufferSize: 1_024,
  peers: [],
  omittedPeers: 0,
  ...facts,
})

export const channel = (to: string, facts: Partial<StreamReport['peers'][number]> = {}): StreamReport['peers'][number] => ({
  peerId: peer(to),
  isConnected: true,
  total: traffic(0),
  rate: undefined,
  queued: 0,
  ...facts,
})

export const collection = (name: string, size: number, index: number, facts: Partial<CollectionReport> = {}): CollectionReport => ({
  id: uniqueId(name),
  name,
  kind: 'map',
  group: uniqueId(`group of ${name}`),
  size,
  version: { lineage: uniqueId('lineage') as never, index },
  isCurrent: true,
  definition: { options: {}, hasSecret: false, validators: 0 },
  ...facts,
})
