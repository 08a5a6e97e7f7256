/**
 * Polls the nodes of a network and merges their reports into one overview. The terminal commands and the web page both
 * build on it.
 */
export { groupAdvice } from './advice.ts'
export { functionTitle, isFailing, isInTrouble } from './functions.ts'
export { createMonitor, VISITOR } from './monitor.ts'
export type { FetchReport, Monitor, MonitorOptions } from './monitor.ts'
export { isDropping } from './streams.ts'
export { shortPeer } from './observed-node.ts'
export type {
  ClientState, CollectionState, GroupHealth, GroupState, HolderState, MemberState, NodeState, NodeWarning, Overview, ReplicaState, CallEdge, FunctionEnd, FunctionState, StreamEdge, StreamState, TimelineEvent,
} from './types.ts' // prettier-ignore
