import type { MapEntries } from '../machine/entries.ts'
import { undoRevivals } from './revivals.ts'
import { Contention } from './contention.ts'
import { Transactions } from '../../../host/transactions.ts'
import type { Replica } from '../../../host/replica.ts'

interface MapDrivers<K, V> {
  readonly contention: Contention<K, V>
  readonly transactions: Transactions
}

const drivers = new WeakMap<object, unknown>()

/** Connects the state of a Map's replica to its metrics and drivers, and tells its history where a replaced state begins. */
export function driveMap<K, V>(replica: Replica<MapEntries<K, V>>): void {
  const { state } = replica.machine
  const expired = replica.metrics.counter('map.expired')
  const evicted = replica.metrics.counter('map.evicted')
  state.onExpired = (cause) => (cause === 'limit' ? evicted : expired).add()
  // The machine of a database's Map may be older than its replica, and may outlive it.
  state.history.reached(replica.version.index || replica.log.applied)
  replica.signal.addEventListener('abort', () => (state.onExpired = state.onTransaction = undefined))
  replica.onReplaced(() => state.history.reached(replica.version.index))
  const own = new Contention(replica)
  drivers.set(replica, { contention: own, transactions: new Transactions(replica, 'collection') })
  undoRevivals(replica, state, (args) => replica.execute('transaction', args))
  state.onTransaction = (contender, isCommitted, index) => own.applied(contender, isCommitted, index)
}

/** Returns the drivers that all handles of a replica share. */
export function driversOf<K, V>(replica: Replica<MapEntries<K, V>>): MapDrivers<K, V> {
  return drivers.get(replica) as MapDrivers<K, V>
}
