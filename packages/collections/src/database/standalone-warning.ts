import { Alarm } from '@mosaik/core/internal'
import type { Groups } from '@mosaik/raft'
import { parseReadKey } from '@mosaik/raft/internal'
import { groupKeyOf, storeIdOf } from '../definition.ts'
import type { LocalCopy } from '../host/local-copy.ts'
import { machineName } from '../machine/machine.ts'
import type { DatabaseOptions } from '../types/database.ts'
import type { CollectionAddress, Slot } from './machine/slots.ts'

/** Maximum number of a database's collections for which a node looks for a standalone one. Each check costs a few hashes. */
const MAX_CHECKED = 256
/** Time after a peer has connected by which its collections are expected to be visible, ms. */
const APPEAR_MS = 3_000

type Opened = CollectionAddress & { readonly publicName: string }

/** Returns a function that warns once for each collection of a database that also exists as a standalone one. */
export function standaloneWarner(
  groups: Groups,
  database: LocalCopy<unknown>,
  { secret, consensus, sync, requireTicket }: DatabaseOptions,
): (slot: Slot, publicName: string) => void {
  // The key of a standalone collection cannot be derived from a database's read key.
  if (groups.traceOf === undefined || parseReadKey(secret ?? '') !== undefined) return () => {}
  const { clock, logger, signal } = database
  const known = new Set<string>()
  const unwarned = new Set<Opened>()
  const check = (opened: Opened): void => {
    const { name, version, kind, capacity, publicName } = opened
    const id = storeIdOf(name, version)
    const plain = { key: groupKeyOf(id, undefined), machine: { name: machineName(kind, id, capacity?.toString()) } }
    // The standalone collection probably had the database's options, or none.
    const trace =
      groups.traceOf?.(plain, 'database') ??
      groups.traceOf?.({ ...plain, key: groupKeyOf(id, secret), consensus, sync, validators: [requireTicket ?? []].flat() }, 'database')
    if (trace === undefined || !unwarned.delete(opened)) return
    if (trace === 'peer')
      return logger.warn(
        'collection %s: it is opened in a database, but a peer has a standalone collection of that name, which shares no data and no locks with it; move the data with `mosaik backup` and `mosaik restore --database`',
        publicName,
      )
    logger.warn(
      "collection %s: it is opened in a database, but this node's data directory has a standalone collection of that name, which a backup saves only while a program has it open; move the data with `mosaik restore --database` from a backup of the earlier release, and remove the directory once you no longer need to roll back\ndirectory: groups/%s",
      publicName,
      trace,
    )
  }
  let lastDue = 0
  const alarm = new Alarm(clock, signal, () => {
    unwarned.forEach(check)
    if (clock.monotonic() < lastDue) alarm.ringBy(lastDue)
  })
  const checkSoon = (): void => alarm.ringBy((lastDue = clock.monotonic() + APPEAR_MS))
  // A peer that connects later may run an earlier release of the service.
  database.follow(groups.endpoint.connections, () => unwarned.size > 0 && checkSoon())
  return ({ identity, name, version, kind, capacity }, publicName) => {
    if (known.size >= MAX_CHECKED || known.has(identity)) return
    const opened = { name, version, kind, capacity, publicName }
    known.add(identity)
    unwarned.add(opened)
    // The database may never come online if the peers still use standalone collections, and a peer may have just connected.
    if (database.isOnline) check(opened)
    checkSoon()
  }
}
