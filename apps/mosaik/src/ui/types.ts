/** What the server tells the page, as JSON. Names and values in it are those of users: text, never markup. */
import type { Alert } from '../monitor/alerts.ts'
import type { CollectionState, GroupState, NodeState, NodeWarning, StreamState, TimelineEvent } from '../monitor/index.ts'

/** A whole network at one moment. */
export interface PageState {
  /** When it was made, ms since the epoch. The page counts from here: the browser's clock may be another one. */
  readonly now: number
  /** As whoever started the page called the network. */
  readonly network: string
  readonly canWrite: boolean
  readonly notices: readonly Alert[]
  readonly nodes: readonly PageNode[]
  readonly groups: readonly GroupState[]
  readonly streams: readonly PageStream[]
  readonly collections: readonly CollectionState[]
  readonly warnings: readonly NodeWarning[]
  /** The latest event first. */
  readonly timeline: readonly Omit<TimelineEvent, 'seenBy'>[]
  /** Items of all streams per second, as in `PageStream`. */
  readonly trend: readonly number[]
  /** What is beyond the limits of a picture. */
  readonly omitted: { readonly edges: number; readonly warnings: number }
}

/** Its report is asked for where it is looked at. */
export type PageNode = Omit<NodeState, 'report'>

export interface PageStream extends StreamState {
  /** Items per second lately, the latest last. */
  readonly trend: readonly number[]
}

/** What a stream did at one moment. */
export interface Sample {
  /** ms since the epoch. */
  readonly at: number
  /** Per second. */
  readonly items: number
  readonly dropped: number
}

/** What a window shows of a collection. */
export interface Rows {
  /** As in `key` and `value`. */
  readonly fields: readonly string[]
  /** Each field of an entry as JSON. Longer ones than `MAX_TEXT` are cut, and end with an ellipsis. */
  readonly rows: readonly (readonly string[])[]
  /** Entries that fit, shown or not. */
  readonly found: number
  readonly version: number
  /** Otherwise it is what was last known. */
  readonly isOnline: boolean
}
