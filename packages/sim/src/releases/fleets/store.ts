import { defineMap, groupKey } from '@mosaik/node'
import type { MapWriter, Network } from '@mosaik/node'
import { openerOf } from '../../form.ts'
import type { FleetPlan } from './plan.ts'

const Orders = defineMap<string, string>('orders')

/** One process's copy of the service's keys and values. */
export interface FleetStore {
  readonly group: Pick<MapWriter<string, string>['group'], 'lineage' | 'isLeader' | 'leader' | 'members' | 'status' | 'recover'>
  get(key: string): string | undefined
  set(key: string, value: string): Promise<unknown>
}

/** Opens the store as a Map in a database, as a standalone Map, or as a group with its own state machine. */
export function openStore(network: Network, { form, hasShortLogs }: FleetPlan['service'], resubmit: boolean): FleetStore {
  const options = hasShortLogs ? { retention: { entries: 8, resubmitBytes: 0 } } : {}
  if (form !== 'group') {
    const orders = openerOf(network, form === 'database' && 'shop', options)(Orders)
    return { group: orders.group, get: (key) => orders.get(key), set: (key, value) => orders.insert(key, value) }
  }
  let values = new Map<string, string>()
  const machine = {
    name: 'orders',
    apply: ([key, value]: [string, string]) => void values.set(key, value),
    query: (key: string) => values.get(key),
    snapshot: () => [...values],
    install: (entries: [string, string][]) => void (values = new Map(entries)),
  }
  const group = network.groups.join({ key: groupKey('the secret of the fleet'), machine, resubmit, ...options })
  return { group, get: (key) => values.get(key), set: (key, value) => group.execute([key, value]) }
}
