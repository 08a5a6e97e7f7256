import { type Counter, shortId } from '@mosaik/core'
import { auditTrailOf } from '@mosaik/core/internal'
import { SqlHandle } from '../../sql/driver/client.ts'

/** Reports the requests of one handler to its node's metrics and audit trail. */
export interface AccessRecord {
  responded(status: number): void
  refusedToken(address: string | undefined): void
}

export function accessRecordOf(client: SqlHandle): AccessRecord {
  const { endpoint } = SqlHandle.siblingsOf(client).calls
  // The database of `openTestSql` has no node.
  if (!('metrics' in endpoint)) return { responded() {}, refusedToken() {} }
  const counterFor = (status: number): Counter =>
    endpoint.metrics.counter('mosaik.sql.http.requests', { network: shortId(endpoint.networkId), status: String(status) })
  // These series begin at 0, so that a rate includes their first requests.
  const counters = new Map([200, 401].map((status) => [status, counterFor(status)]))
  return {
    responded: (status) => counters.getOrInsertComputed(status, counterFor).add(),
    refusedToken: (address) => auditTrailOf(endpoint).refused('token', { group: client.group.id, address }),
  }
}
