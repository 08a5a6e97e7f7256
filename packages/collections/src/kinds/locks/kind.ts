import type { CollectionDetails } from '@mosaik/core/internal'
import type { LocalCopy } from '../../host/local-copy.ts'
import { MAX_LOCK_LEASE_MS } from '../../host/logic/gate.ts'
import type { Kind } from '../kind.ts'
import { LocksReaderHandle, LocksWriterHandle } from './handles.ts'
import { locksMachine } from './machine.ts'
import type { LocksState } from './state.ts'

export const LOCKS: Kind<LocksState> = {
  types: [],
  optionNames: [],
  metricName: 'locks',
  emptyKib: 16,
  format: undefined,
  maxLeaseTimeout: `${MAX_LOCK_LEASE_MS / 1_000}s`,
  hasGate: true,
  machine: locksMachine,
  reader: (context) => new LocksReaderHandle(context),
  writer: (context) => new LocksWriterHandle(context),
  driver: reportCounts,
  details: lockDetails,
}

function reportCounts(replica: LocalCopy<LocksState>): void {
  const [held, waiting] = [replica.metrics.dataGauge('locks.held'), replica.metrics.dataGauge('locks.waiting')]
  replica.listen(() => {
    const { table } = replica.machine.state
    held.set(table.held)
    waiting.set(table.requests.size - table.held)
  })
}

function lockDetails({ table }: LocksState, limit: number): CollectionDetails {
  // The oldest requests include the holders that the listed waiters wait for, since a lock is granted in order.
  const oldest = Iterator.from(table.requests.values()).take(limit)
  const byLock = Map.groupBy(oldest, ({ name }) => name)
  const requests = [...byLock.values()]
    .flat()
    .map(({ name, peer, mode, grant }) => ({ lock: name, peer, mode, ...(grant && { token: grant.token }) }))
  return { locks: { holding: table.held, waiting: table.requests.size - table.held, requests } }
}
