import type { Collections } from '@mosaik/collections'
import type { Duration, TicketValidator, WaitOptions } from '@mosaik/core'
import type { Discovery } from '@mosaik/discovery'
import type { Groups } from '@mosaik/raft'
import type { Streams } from '@mosaik/streams'

/** A network that a node takes part in, as `createNetwork` returns it. */
export interface Inspectable {
  readonly discovery: Discovery
}

/** The parts of a node that describe themselves. */
export interface Inspected extends Inspectable {
  readonly streams: Pick<Streams, 'describe'>
  readonly groups: Pick<Groups, 'describe' | 'onTransition'>
  readonly collections: Pick<Collections, 'describe'>
}

export interface InspectOptions extends WaitOptions {
  /** Count for this long, and give rates. 100 ms to 10 s. Default: no rates, and an answer at once. */
  measure?: Duration
}

export interface InspectorOptions {
  /** Answer other nodes. Default true. `inspect` of this node itself works without, too. */
  serve?: boolean
  /** Show names of streams, groups and collections, and directories of stores. Default true. */
  names?: boolean
  /** Whoever asks must hold a valid ticket for all of these. Default: every node of the network may ask. */
  requireTicket?: TicketValidator | readonly TicketValidator[]
}
