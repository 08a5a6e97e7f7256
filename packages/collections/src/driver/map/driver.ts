import type { MapEntries } from '../../machines/map/entries.ts'
import { ANNOUNCER, announceRemovals, removeRevived } from './revivals.ts'
import { MapTransactions } from './transactions.ts'
import type { CollectionReplica } from '../replica.ts'

const transactions = new WeakMap<object, unknown>()

/** Connects the state of a Map's replica to its metrics and drivers, and tells its history where a replaced state begins. */
export function driveMap<K, V>(replica: CollectionReplica<MapEntries<K, V>>): void {
  const { state } = replica.machine
  const expired = replica.metrics.counter('map.expired')
  state.onExpired = () => expired.add()
  replica.onReplaced(() => state.history.reached(replica.version.index))
  const own = new MapTransactions(replica)
  transactions.set(replica, own)
  state.onRemovalsUndone = (texts) => announceRemovals(replica, texts)
  state.onTransaction = (contender, isCommitted, index) => {
    if (contender.node === ANNOUNCER) removeRevived(replica, contender.reads)
    else own.applied(contender, isCommitted, index)
  }
}

/** Returns the transactions that all handles of a replica share. */
export function transactionsOf<K, V>(replica: CollectionReplica<MapEntries<K, V>>): MapTransactions<K, V> {
  return transactions.get(replica) as MapTransactions<K, V>
}
