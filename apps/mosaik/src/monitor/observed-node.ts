import type { FunctionId, GroupId, PeerId, StreamId, UniqueId } from '@mosaik/core'
import type { ListedGroupReport, NodeReport } from '@mosaik/inspect'
import type { AwaitedPeer, Problem } from './types.ts'

/** Everything known about one node: its catalog entry and its latest report. */
export interface ObservedNode {
  readonly peerId: PeerId
  readonly label: string | undefined
  readonly version: string | undefined
  readonly mosaik: string | undefined
  /** Names and kinds of the node's streams and groups, by id. */
  readonly names: ReadonlyMap<UniqueId, { readonly kind: string; readonly name: string }>
  readonly streams: ReadonlySet<StreamId>
  readonly functions: ReadonlySet<FunctionId>
  readonly groups: ReadonlySet<GroupId>
  readonly startedAt: number
  readonly unreachableSince: number | undefined
  readonly isVisitor: boolean
  /** Whether the node may exit at any moment, as a client may. */
  readonly isTransient?: boolean
  /** Whether the node serves no reports, and announces that one of its groups is not ready or is full. */
  readonly isUnready?: boolean
  /** The failed groups that the node's entry names. They stand in for a missing report. */
  readonly failed?: readonly ListedGroupReport[]
  /** Whether a monitor that watches the network has not polled the node's present process yet. */
  readonly isNew?: boolean
  /** Whether the node was last known as a voter of a group on which nobody reports now. It is not another voter's replacement. */
  readonly isRememberedVoter?: boolean
  /** The groups of which the node is remembered as a voter, and that no member had on disk. */
  readonly hadInMemory?: ReadonlySet<GroupId>
  readonly rtt: number | undefined
  readonly drift: number | undefined
  readonly report: NodeReport | undefined
  readonly problem: Problem | undefined
  /** The peers that the node's entry asks to dial it. */
  readonly awaited?: readonly AwaitedPeer[]
}

/** A node as the other nodes' events describe it. The catalog may no longer have it. */
export interface FormerNode {
  readonly peerId: PeerId
  readonly label: string | undefined
  /** Start time of its latest process, in ms since the epoch on its own clock. */
  readonly startedAt: number
  /** Time at which that process left or was lost, as in the timeline. Undefined if its latest event is another one. */
  readonly goneAt: number | undefined
}

export type NameOf = (peer: PeerId) => string

const TAIL = 6
const collator = new Intl.Collator('en', { numeric: true })

/** Abbreviates a peer id to its last characters, because all peer ids start alike. */
export function shortPeer(peer: PeerId): string {
  return `…${peer.slice(-TAIL)}`
}

/** Returns a function that gives each peer a unique display name, including peers that are not in `observed`. */
export function namesOf(observed: readonly Pick<ObservedNode, 'peerId' | 'label'>[]): NameOf {
  const count = new Map<string, number>()
  for (const { label } of observed) if (label !== undefined) count.set(label, (count.get(label) ?? 0) + 1)
  const names = new Map<PeerId, string>()
  for (const { peerId, label } of observed) {
    if (label !== undefined) names.set(peerId, count.get(label) === 1 ? label : `${label} ${shortPeer(peerId)}`)
  }
  return (peer) => names.get(peer) ?? shortPeer(peer)
}

/** Replaces peer ids in a text with display names, and shortens other ids. */
export function readable(text: string, nameOf: NameOf): string {
  return text.replaceAll(/\b12D3Koo\w{45}\b/g, (peer) => nameOf(peer as PeerId)).replaceAll(/\b([0-9a-f]{10})[0-9a-f]{54}\b/g, '$1…')
}

/** Replaces the abbreviated ids of these nodes in a text, such as `12D3…2bZbur`, with their display names. */
export function withNames(text: string, nodes: readonly { readonly peerId: PeerId; readonly name: string }[]): string {
  return text.replaceAll(/\b12D3…(\w+)/g, (short, tail: string) => nodes.find(({ peerId }) => peerId.endsWith(tail))?.name ?? short)
}

/**
 * Returns the program part of a node's label, such as `worker` for `worker-3@host`. Nodes that run the same program get
 * the same result.
 */
export function stemOf(label = ''): string {
  const [program = ''] = label.split('@', 1)
  return program.replace(/[\s._#-]*\d+$/, '')
}

/** Sorts by name, with unnamed items last. */
export function byName(a: { readonly name: string | undefined }, b: { readonly name: string | undefined }): number {
  if (a.name === undefined || b.name === undefined) return Number(a.name === undefined) - Number(b.name === undefined)
  return collator.compare(a.name, b.name)
}
