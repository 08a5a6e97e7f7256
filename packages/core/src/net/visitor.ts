/**
 * Tag of nodes that join a network only briefly, such as the `mosaik` command-line program. A report's `history` omits
 * them, and they pass their copy of a group's state to no other lineage.
 *
 * Internal: shared by Mosaik's packages; programs should not need it.
 *
 * @category Internal
 */
export const VISITOR_TAG = 'mosaik-visitor'
