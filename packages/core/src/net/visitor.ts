/**
 * Tag of nodes that join a network only briefly, such as the `mosaik` command-line program. A report's `history` omits
 * them, and they pass their copy of a group's state to no other lineage.
 */
export const VISITOR_TAG = 'mosaik-visitor'

/** Tag of nodes that only watch streams. A producer sends them copies of its items, and does not count them as consumers. */
export const WATCHER_TAG = 'mosaik-watcher'

/** Tag of watchers that do count as consumers of a visitor's streams, so that `mosaik pub` can send to `mosaik sub`. */
export const LISTENER_TAG = 'mosaik-listener'

/**
 * Tag of nodes that may exit at any moment: clients and observers of databases that can vote in no group. Overviews and event
 * histories do not report them as missing.
 */
export const TRANSIENT_TAG = 'mosaik-transient'

/** Tag of a node that serves no inspection reports, while one of its groups is not ready or refuses new data. */
export const UNREADY_TAG = 'mosaik-unready'

/**
 * Returns the tag by which a node says that a group has failed on it. Tags are hashed, so the node also has the group's id as a tag.
 * `machine` says where the group keeps a state that a backup would save.
 */
export function failedTag(group: string, machine: 'none' | 'memory' | 'disk'): string {
  return `mosaik-failed:${group}:${machine}`
}
