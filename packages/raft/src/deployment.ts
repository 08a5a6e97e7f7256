import { MosaikError } from '@mosaik/core'
import { type Sizing, sizingOf } from './options.ts'
import type { GroupsOptions, JoinOptions } from './types.ts'

const SETTINGS =
  'A replica that reads MOSAIK_BOOTSTRAP or MOSAIK_PEERS needs MOSAIK_REPLICAS or MOSAIK_QUORUM, and either MOSAIK_DATA_DIR or MOSAIK_IN_MEMORY=true. ' +
  'The options replicas, quorum and dataDir (false for memory) do the same. For a script or a worker, set MOSAIK_CLIENT=true instead'

/**
 * Throws `ERR_INVALID_OPTION` if a deployed node would become a replica of a database by default. A forgotten directory loses
 * the data at the next stop, and a forgotten size lets the new replicas of a rollout start empty and replace the old ones.
 */
export function assertReplicaIsConfigured(options: JoinOptions, deployment: GroupsOptions['deployment'], ofNode: Sizing): void {
  if (deployment === undefined || options.isDatabase !== true || options.preference === 'observer') return
  const unknown = [
    ...(sizingOf(options, ofNode).isUnsized ? ['how many replicas there are'] : []),
    ...(deployment.hasChosenStorage || options.storage !== undefined ? [] : ['where to keep the data']),
  ]
  if (unknown.length === 0) return
  const database = `the database ${options.storeName ?? options.name}`
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `this node would be a replica of ${database}, but does not know ${unknown.join(', or ')}. ${SETTINGS}`,
  )
}
