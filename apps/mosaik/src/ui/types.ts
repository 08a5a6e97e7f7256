/**
 * The JSON that the server sends to the page. Names and values in it come from users, and must never be treated as
 * markup.
 */
import type { JobInfo } from '@mosaik/collections'
import type { Alert } from '../monitor/alerts.ts'
import type { JobCounts } from '../monitor/collections.ts'
import type {
  ClientState,
  CollectionState,
  FunctionState,
  GroupState,
  NodeState,
  NodeWarning,
  StreamState,
  TimelineEvent,
} from '../monitor/index.ts'
import type { ValueType } from './display.ts'

/** The state of the whole network at one moment, as the page receives it. */
export interface PageState {
  /**
   * The server's time, ms since the epoch. The page calculates ages from it, because the browser's clock may differ.
   */
  readonly now: number
  /** End of the latest polling round, on the same clock. */
  readonly polledAt: number
  /** Name of the network, as given to `mosaik ui`. */
  readonly network: string
  readonly canWrite: boolean
  readonly notices: readonly Alert[]
  readonly nodes: readonly PageNode[]
  readonly groups: readonly GroupState[]
  readonly streams: readonly PageStream[]
  readonly functions: readonly PageFunction[]
  readonly collections: readonly PageCollection[]
  readonly databases: readonly CollectionState[]
  readonly clients: readonly ClientState[]
  readonly warnings: readonly NodeWarning[]
  /** Recent events, the latest first. */
  readonly timeline: readonly Omit<TimelineEvent, 'seenBy'>[]
  /** Recent items per second of all streams together, the oldest first. */
  readonly trend: readonly number[]
  /**
   * Numbers of items that were left out to keep this message small. `edges` counts the omitted links from a stream's
   * producer to a consumer, and from a function's caller to a handler.
   */
  readonly omitted: { readonly edges: number; readonly functions: number; readonly collections: number; readonly warnings: number }
}

/**
 * A node as it is sent to the web page: without its detailed status report. The page fetches that report only when it
 * shows the node's details.
 */
export type PageNode = Omit<NodeState, 'report'>

export interface PageCollection extends CollectionState {
  /** The shell command that prints what the page shows only in part. */
  readonly command: string
}

export interface PageStream extends StreamState {
  /** The shell command that prints the items. */
  readonly command: string
  /** Recent items per second, the oldest first. */
  readonly trend: readonly number[]
}

export interface PageFunction extends FunctionState {
  /** The name, with the version and the kind of function. */
  readonly title: string
  readonly isFailing: boolean
  /** Recent calls per second, the oldest first. */
  readonly trend: readonly number[]
}

/** A stream's mean rates of items and of dropped items since the previous sample, or a function's rates of calls and of failed calls. */
export interface Sample {
  /** Time of the sample, ms since the epoch. */
  readonly at: number
  /** Items per second. The next field, `dropped`, is the number of dropped items per second. */
  readonly items: number
  readonly dropped: number
}

/** What the rows of entries and of jobs have in common. */
export interface Listing {
  /** The search that the rows answer. */
  readonly search: string
  /** The shell command that prints the entry or job that the window has asked for. */
  readonly command?: string | undefined
  /** Whether the collection is online. If not, the rows are the last known state. */
  readonly isOnline: boolean
}

/** The entries of a collection that a browser window displays. */
export interface Rows extends Listing {
  /** The types that each field has among the collection's first 100 entries. */
  readonly types: Readonly<Record<string, readonly ValueType[]>>
  /** Names of the columns, such as `key` and `value`. */
  readonly fields: readonly string[]
  /**
   * One row per entry, with each field as JSON. A field longer than `MAX_TEXT` is truncated and ends with an ellipsis.
   */
  readonly rows: readonly (readonly string[])[]
  /** For each row, the server's time at which the entry expires, or null. */
  readonly expiresAt: readonly (number | null)[]
  /** Number of entries that match the search, including those left out of `rows` because of the row limit. */
  readonly found: number
  /** The row whose key the window has asked for, whether or not it is in `rows`. Null if there is no such entry. */
  readonly opened: readonly string[] | null | undefined
  /** For a Vec: its length, and the rows around the index that the window has asked for, whether or not they are in `rows`. */
  readonly list?: { readonly length: number; readonly around: Rows['rows'] }
  readonly version: number
}

/** A job with its data and result as JSON, which is truncated like the fields of `Rows`. */
export interface JobRow extends JobInfo<string, string> {
  /** A text that changes when the job starts an attempt, or when another job takes its id. */
  readonly stamp: string
}

/** The jobs of a WorkQueue that a browser window displays. */
export interface JobRows extends Listing {
  readonly counts: JobCounts
  readonly jobs: readonly JobRow[]
  /** Number of jobs in the state, or of those that match the search. It includes those beyond the row limit. */
  readonly found: number
  /** The job that the window has asked for, whether or not it is in `jobs`. Null if there is no such job. */
  readonly opened: JobRow | null | undefined
  readonly isPaused: boolean
}

/** The answer to a write that has succeeded. */
export interface WriteAnswer {
  /** What the write has done, if its request leaves that open. */
  readonly summary?: string
}

/** The page's request to retry or remove a job. */
export interface JobEdit {
  readonly group: string
  readonly action: 'retry' | 'remove'
  readonly id: string
  /** The state in which the page displayed the job. */
  readonly state: keyof JobCounts
  /** The job's `stamp` at that time. */
  readonly stamp?: string | undefined
}

/** The page's request to change a whole queue. */
export interface QueueEdit {
  readonly group: string
  readonly action: 'pause' | 'resume' | 'retryAll' | 'removeAll'
  /** The state whose jobs the page displayed. `removeAll` removes the jobs in it. */
  readonly state: keyof JobCounts
  /** The jobs that the confirmation of `removeAll` has named. If given, no other job is removed. */
  readonly only?: readonly Pick<JobRow, 'id' | 'stamp'>[] | undefined
}
