import type { PeerId } from '@mosaik/core'
import type { NameOf, ObservedNode } from './observed-node.ts'
import type { NodeWarning } from './types.ts'

/**
 * Patterns of warnings that are expected while nodes start one after another, or while a node is being replaced. A
 * warning that matches `FINDS_NO_PEER` is hidden once the node has a peer. One that matches `HAS_NO_LEADER` is hidden
 * once all the node's groups have a leader.
 */
const FINDS_NO_PEER = /^(?:the bootstrap address \S+ cannot be reached|no other node of this network has been found)/
const HAS_NO_LEADER = /^(?:group|collection) .* waits: |: this client waits: /

/**
 * Returns the warnings of all nodes, the latest first. Warnings about waiting for peers or for a leader are left out
 * once the wait has ended.
 */
export function warningsOf(observed: readonly ObservedNode[], nameOf: NameOf): readonly NodeWarning[] {
  const members = new Set(observed.filter(({ isVisitor }) => !isVisitor).map(({ peerId }) => peerId))
  const all = observed.flatMap(({ peerId, report }) => {
    if (report === undefined) return []
    const hasPeers = report.links.some((link) => members.has(link.peerId))
    const hasLeaders =
      report.groups.every(({ leader }) => leader !== undefined) && (report.clientOf ?? []).every(({ missing }) => missing === undefined)
    return report.warnings
      .filter(({ text }) => !(hasPeers && FINDS_NO_PEER.test(text)) && !(hasLeaders && HAS_NO_LEADER.test(text)))
      .map((warning) => ({ ...warning, text: readable(warning.text, nameOf), peerId, name: nameOf(peerId) }))
  })
  return all.toSorted((a, b) => b.lastAt - a.lastAt)
}

/** Replaces peer ids in a text with display names, and shortens other ids. */
function readable(text: string, nameOf: NameOf): string {
  return text.replaceAll(/\b12D3Koo\w{45}\b/g, (peer) => nameOf(peer as PeerId)).replaceAll(/\b([0-9a-f]{10})[0-9a-f]{54}\b/g, '$1…')
}
