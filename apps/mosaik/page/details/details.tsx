import type { VNode } from 'preact'
import { referenceOf } from '../../src/monitor/collections.ts'
import type { PageState } from '../../src/ui/types.ts'
import type { Selection } from '../route.ts'
import { CollectionDetails } from './collection.tsx'
import { FunctionDetails } from './function.tsx'
import { GroupDetails } from './group.tsx'
import { NodeDetails } from './node.tsx'
import { Sheet } from './sheet.tsx'
import { StreamDetails } from './stream.tsx'

export interface DetailsProps {
  readonly page: PageState
  readonly selection: Selection
}

/** Shows the details of the selected node, group, stream, function or collection. */
export function DetailsPanel({ page, selection: { kind, id } }: DetailsProps): VNode {
  const { nodes, groups, streams, functions, collections } = page
  if (kind === 'node') {
    const node = nodes.find(({ peerId }) => peerId === id)
    return node === undefined ? <Gone kind={kind} /> : <NodeDetails key={id} node={node} page={page} />
  }
  if (kind === 'group') {
    const group = groups.find((each) => each.id === id)
    return group === undefined ? <Gone kind={kind} /> : <GroupDetails key={id} group={group} page={page} />
  }
  if (kind === 'stream') {
    const stream = streams.find((each) => each.id === id)
    return stream === undefined ? <Gone kind={kind} /> : <StreamDetails key={id} stream={stream} page={page} />
  }
  if (kind === 'function') {
    const state = functions.find((each) => each.id === id)
    return state === undefined ? <Gone kind={kind} /> : <FunctionDetails key={id} state={state} page={page} />
  }
  const collection = collections.find((each) => referenceOf(each) === id)
  return collection === undefined ? <Gone kind={kind} /> : <CollectionDetails key={id} collection={collection} page={page} />
}

function Gone({ kind }: Pick<Selection, 'kind'>): VNode {
  return (
    <Sheet kind={kind} title="Not found">
      <p class="empty">No node of the network knows this {kind} now.</p>
    </Sheet>
  )
}
