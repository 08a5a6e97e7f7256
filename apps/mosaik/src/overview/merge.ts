import type { NetworkId, PeerId } from '@mosaik/core'
import { collectionStates } from './collections.ts'
import { groupStates } from './groups.ts'
import { successorsOf } from './replacements.ts'
import { byName, namesOf } from './sighting.ts'
import type { NameOf, Sighting } from './sighting.ts'
import { streamStates } from './streams.ts'
import type { NodeState, Overview } from './types.ts'
import { warningsOf } from './warnings.ts'

interface Viewpoint {
  /** The node that looks. */
  readonly me?: PeerId
  readonly timeline?: Overview['timeline']
}

/** One picture of the network out of what is known of each node. */
export function merged(network: NetworkId, at: number, catalog: readonly Sighting[], { me, timeline = [] }: Viewpoint = {}): Overview {
  const visitors = new Set([...catalog.filter(({ isVisitor }) => isVisitor).map(({ peerId }) => peerId), ...(me === undefined ? [] : [me])])
  const nameInCatalog = namesOf(catalog)
  const groupsInCatalog = groupStates(catalog, nameInCatalog, visitors)
  const successors = successorsOf(catalog, groupsInCatalog)
  const sightings = catalog.filter((sighting) => !successors.has(sighting))
  const nameOf = namesOf(sightings)
  const groups = successors.size === 0 ? groupsInCatalog : groupStates(sightings, nameOf, visitors)
  return {
    at,
    network,
    nodes: sightings.map((sighting) => nodeState(sighting, nameOf)).toSorted(byName),
    groups,
    streams: streamStates(sightings, nameOf),
    collections: collectionStates(sightings, groups, nameOf),
    warnings: warningsOf(sightings, nameInCatalog),
    replaced: Array.from(successors, ([lost, by]) => ({ name: nameInCatalog(lost.peerId), by: nameInCatalog(by.peerId) })),
    timeline,
  }
}

function nodeState(sighting: Sighting, nameOf: NameOf): NodeState {
  const { peerId, label, version, mosaik, startedAt, unreachableSince, isVisitor, rtt, drift, report, problem } = sighting
  const status = unreachableSince !== undefined ? 'unreachable' : report === undefined ? 'silent' : 'up'
  const facts = { label, version, mosaik, startedAt, unreachableSince, isVisitor, rtt, drift, report, problem }
  return { peerId, name: nameOf(peerId), status, ...facts }
}
