import { stemOf } from '../../src/monitor/observed-node.ts'
import type { PageNode, PageStream } from '../../src/ui/types.ts'

/** Nodes that stand together on the map, so that it stays readable and nobody moves when a leader changes. */
export interface NodeFamily {
  readonly id: string
  /** What their labels have in common. Undefined where that is nothing. */
  readonly title: string | undefined
  readonly members: readonly FamilyMember[]
}

export interface FamilyMember {
  readonly node: PageNode
  /** Its name, without the host where all nodes have the same. */
  readonly name: string
  /** What tells it apart from its family. */
  readonly short: string
}

/** So many families, or single nodes, that do the same are one. */
const CROWD = 6

/** Nodes whose labels begin alike, as `sensor-1` and `sensor-2` or `web@ann` and `web@bob`; and of many such families those that take part in the same streams. */
export function familiesOf(nodes: readonly PageNode[], streams: readonly PageStream[]): readonly NodeFamily[] {
  const host = commonHost(nodes)
  const byStem = Map.groupBy(nodes, ({ label }) => stemOf(label))
  const roles = rolesOf(streams)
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
  ]
}

/** As in `@rack-7`, where every label ends so. */
function commonHost(nodes: readonly PageNode[]): string | undefined {
  const hosts = new Set(nodes.map(({ label }) => /@.*$/.exec(label ?? '')?.[0]))
  return hosts.size === 1 ? [...hosts][0] : undefined
}

/** What each node sends and receives. */
function rolesOf(streams: readonly PageStream[]): ReadonlyMap<string, string> {
  const roles = new Map<string, string>()
  const add = (peer: string, does: string): unknown => roles.set(peer, `${roles.get(peer) ?? ''}${does}`)
  for (const { id, producers, consumers } of streams) {
    for (const { peerId } of producers) add(peerId, `>${id}`)
    for (const { peerId } of consumers) add(peerId, `<${id}`)
  }
  return roles
}
