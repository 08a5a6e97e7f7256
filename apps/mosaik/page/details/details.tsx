import type { VNode } from 'preact'
import { useRef } from 'preact/hooks'
import { referenceOf } from '../../src/monitor/collections.ts'
import type { PageCollection, PageState } from '../../src/ui/types.ts'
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
  const { nodes, groups, streams, functions } = page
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
  return <KeptCollection key={id} id={id} page={page} />
}

/** Keeps the panel of a collection, and any draft in it, while no node reports the collection. */
function KeptCollection({ id, page }: Pick<DetailsProps, 'page'> & Pick<Selection, 'id'>): VNode {
  const last = useRef<PageCollection | undefined>(undefined)
  const reported = page.collections.find((each) => referenceOf(each) === id)
  last.current = reported ?? last.current
  if (last.current === undefined) return <Gone kind="collection" />
  return <CollectionDetails collection={last.current} page={page} isUnreported={reported === undefined} />
}

function Gone({ kind }: Pick<Selection, 'kind'>): VNode {
  return (
    <Sheet kind={kind} title="Not found">
      <p class="empty">No node of the network knows this {kind} now.</p>
    </Sheet>
  )
}
