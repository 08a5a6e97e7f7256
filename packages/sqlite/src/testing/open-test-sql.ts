import { MosaikError, silentLogger } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { systemClock, systemPrng } from '@mosaik/core/system'
import { checkedIntMode, SqlCalls } from '../sql/driver/calls.ts'
import { SqlHandle } from '../sql/driver/client.ts'
import type { SqlClient, SqlOptions } from '../sql/types.ts'
import { MemoryGroup } from './memory-group.ts'

/**
 * Returns the client of a new, empty database in memory. It runs the client and the state machine of `openSql`, so the same SQL
 * is refused. It has no node, file or log, so reading `group` throws `ERR_UNSUPPORTED`.
 *
 * An idle one keeps no process alive, and need not be closed. Disposing of it frees its memory.
 */
export function openTestSql(options: Pick<SqlOptions, 'intMode' | 'shareCommits'> = {}): SqlClient {
  for (const name of Object.keys(check.options('options', options)))
    check.oneOf('an option of openTestSql', name, ['intMode', 'shareCommits'])
  const intMode = checkedIntMode(options.intMode)
  const shareCommits = check.boolean('shareCommits', options.shareCommits, { default: false })
  const node = { id: 'test', clock: systemClock, prng: systemPrng, logger: silentLogger }
  return new SqlHandle(noGroup, new SqlCalls(new MemoryGroup(systemClock), node, intMode, true), { shareCommits })
}

function noGroup(): never {
  throw new MosaikError('ERR_UNSUPPORTED', 'the database of openTestSql has no group; test backups and failovers with openSql in simWorld')
}
