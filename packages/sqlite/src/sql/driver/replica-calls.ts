import { MosaikError } from '@mosaik/core'
import type { SqlClient } from '../types.ts'

function refused(method: string, command: string): () => Promise<never> {
  const message = `group.${method}() needs a replica, and this node has no copy of the database; call it on a replica, or run ${command}`
  return () => Promise.reject(new MosaikError('ERR_UNSUPPORTED', message))
}

/** The calls that only a replica can make, as a node without a copy has them: each rejects, and names the alternative. */
export const REFUSED_REPLICA_CALLS: Pick<SqlClient['group'], 'backup' | 'recover' | 'upgrade'> = {
  backup: refused('backup', 'mosaik backup'),
  recover: refused('recover', 'mosaik group NAME recover'),
  upgrade: refused('upgrade', 'mosaik group NAME upgrade'),
}
