import type { Groups } from '@mosaik/raft'
import { groupKeyOf, storeIdOf } from '../definition.ts'
import { machineName } from '../machines/machine.ts'
import type { DatabaseOptions } from '../types/database.ts'
import type { HostedReplica } from './replicas.ts'

/** Number of a database's collections for which a node looks. Each look costs a few hashes. */
const MAX_CHECKED = 256

/** Returns a function that warns once for each collection of a database that also exists as a standalone one. */
export function namesakeWarner(
  groups: Groups,
  { secret, consensus, sync, requireTicket }: DatabaseOptions,
): (replica: HostedReplica) => void {
  const checked = new Set<string>()
  const check = ({ slot: { name, version, kind, capacity }, logger, publicName }: HostedReplica): void => {
    const id = storeIdOf(name, version)
    const plain = { key: groupKeyOf(id, undefined), machine: { name: machineName(kind, id, capacity?.toString()) } }
    // The standalone collection probably had the database's options, or none.
    const trace =
      groups.traceOf?.(plain) ??
      groups.traceOf?.({ ...plain, key: groupKeyOf(id, secret), consensus, sync, validators: [requireTicket ?? []].flat() })
    if (trace === undefined) return
    logger.warn(
      'collection %s: it is opened in a database, but %s a standalone collection of that name, which shares no data and no locks with it; move the data with `mosaik backup` and `mosaik restore --database`',
      publicName,
      trace === 'peer' ? 'a peer has' : "this node's data directory has",
    )
  }
  return (replica) => {
    if (checked.size >= MAX_CHECKED || checked.has(replica.slot.identity)) return
    checked.add(replica.slot.identity)
    // The peers take a moment to appear. The database may never come online if they still use standalone collections.
    const cancel = replica.clock.after(replica.isOnline ? 0 : 3_000, () => check(replica))
    replica.signal.addEventListener('abort', cancel, { once: true })
  }
}
