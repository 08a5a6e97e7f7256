import { stemOf } from '../../src/monitor/observed-node.ts'
import type { PageNode } from '../../src/ui/types.ts'
import type { Conduit } from './conduits.ts'

/** Nodes that are drawn together on the map. Grouping keeps the map readable, and stable when a leader changes. */
export interface NodeFamily {
  readonly id: string
  /** The common stem of the members' labels, or undefined if there is none. */
  readonly title: string | undefined
  readonly members: readonly FamilyMember[]
}

export interface FamilyMember {
  readonly node: PageNode
  /** The node's name. The host is omitted if all nodes have the same one. */
  readonly name: string
  /** The part of the name that distinguishes the node within its family. */
  readonly short: string
}

/** Number of families or single nodes with the same streams from which they are merged into one family. */
const CROWD = 6

/**
 * Groups nodes whose labels have the same stem, such as `sensor-1` and `sensor-2`, or `web@ann` and `web@bob`. If many
 * such families produce and consume the same streams, they are merged. All clients are one family.
 */
export function familiesOf(all: readonly PageNode[], conduits: readonly Conduit[]): readonly NodeFamily[] {
  const { nodes = [], clients = [] } = Object.groupBy(all, ({ isClient }) => (isClient === true ? 'clients' : 'nodes'))
  const host = commonHost(all)
  const byStem = Map.groupBy(nodes, ({ label }) => stemOf(label))
  const roles = rolesOf(conduits)
  const roleOf = (members: readonly PageNode[]): string | undefined => {
    const [role, ...others] = new Set(members.map(({ peerId }) => roles.get(peerId) ?? ''))
    return others.length === 0 ? role : undefined
  }
  const crowds = [...Map.groupBy(byStem.values(), roleOf)]
    .filter(([role, alike]) => role !== undefined && alike.length >= CROWD)
    .map(([role, alike]) => [role, alike.flat()] as const)
  const crowded = new Set(crowds.flatMap(([, members]) => members))
  const memberOf = (node: PageNode, stem = ''): FamilyMember => {
    const name = host === undefined ? node.name : node.name.replace(host, '')
    return { node, name, short: name.slice(stem.length).replace(/^[\s@._#-]+/, '') || name }
  }
  const stems = [...byStem].filter(([, members]) => !members.some((node) => crowded.has(node)))
  return [
    ...stems.map(([stem, members]): NodeFamily => {
      const title = members.length > 1 && stem !== '' ? stem : undefined
      return { id: `stem ${stem || members[0]?.peerId}`, title, members: members.map((node) => memberOf(node, title)) }
    }),
    ...crowds.map(([role, members]): NodeFamily => ({
      id: `role ${role}`,
      title: undefined,
      members: members.map((node) => memberOf(node)),
    })),
    ...(clients.length === 0 ? [] : [{ id: 'clients', title: 'clients', members: clients.map((node) => memberOf(node)) }]),
  ]
}

/** Returns the host suffix, such as `@rack-7`, if all labels end with the same one. */
function commonHost(nodes: readonly PageNode[]): string | undefined {
  const hosts = new Set(nodes.map(({ label }) => /@.*$/.exec(label ?? '')?.[0]))
  return hosts.size === 1 ? [...hosts][0] : undefined
}

/** Maps each node to a string that lists the streams that it produces and consumes. */
function rolesOf(conduits: readonly Conduit[]): ReadonlyMap<string, string> {
  const roles = new Map<string, string>()
  const add = (peer: string, does: string): unknown => roles.set(peer, `${roles.get(peer) ?? ''}${does}`)
  for (const { kind, id, producers, consumers } of conduits) {
    for (const { peerId } of producers) add(peerId, `>${kind}${id}`)
    for (const { peerId } of consumers) add(peerId, `<${kind}${id}`)
  }
  return roles
}
