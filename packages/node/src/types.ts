import type { Collections, Database, DatabaseOptions } from '@mosaik/collections'
import type { Functions, FunctionsOptions } from '@mosaik/functions'
import type { Groups, GroupsOptions } from '@mosaik/raft'
import type { BaseNode, NodeOptions } from '@mosaik/runtime'
import type { Streams, StreamsOptions } from '@mosaik/streams'

/**
 * Options of `createNetwork`, all of which are optional. By default, the node contacts only addresses that you pass to it,
 * peers that other nodes tell it about, and peers that dial it.
 */
export interface NetworkOptions extends NodeOptions {
  streams?: StreamsOptions
  functions?: FunctionsOptions
  groups?: GroupsOptions
}

/** One node of a network, with its identity, discovery, streams, functions, groups and collections. */
export interface Network extends BaseNode {
  readonly streams: Streams
  readonly functions: Functions
  readonly groups: Groups
  readonly collections: Collections
  /**
   * Opens the database `name`, which holds collections such as Maps and queues, and has transactions across them. Returns at once,
   * and returns the same object for the same name until that is closed. Later calls may omit options, but not change them. Throws
   * `ERR_CLOSED`, or `ERR_INVALID_OPTION`, also if the node would become a replica without the settings that {@link
   * NetworkOptions.env} asks for.
   *
   * @example
   * ```ts
   * const db = network.database('shop')
   * const stock = db.writer(defineMap<string, number>('stock'))
   * await stock.set('tea', 10)
   * ```
   */
  database(name: string, options?: DatabaseOptions): Database
}
