/** What a whole network does at one moment, and how it is kept up to date. Knows nothing of terminals and pages. */
export { adviceFor } from './advice.ts'
export { createLookout, VISITOR } from './monitor.ts'
export type { Ask, Lookout, LookoutOptions, RefreshOptions } from './monitor.ts'
export { isDropping } from './streams.ts'
export { shortPeer } from './observed-node.ts'
export type {
  CollectionState, GroupHealth, GroupState, MemberState, NodeState, NodeStatus, NodeWarning, Overview, Problem, ReplicaState, Standing,
  StreamEdge, StreamEnd, StreamState, TimelineEvent,
} from './types.ts' // prettier-ignore
