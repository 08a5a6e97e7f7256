import { groupKey } from 'mosaik'
import type { Network } from 'mosaik'

type Reading = { source: string; value: number }
type Total = { count: number; sum: number }

const key = groupKey('the secret of the fleet')

function totalsMachine() {
  let totals = new Map<string, Total>()
  const totalOf = (source: string): Total => totals.get(source) ?? { count: 0, sum: 0 }
  return {
    name: 'totals',
    apply({ source, value }: Reading): void {
      const { count, sum } = totalOf(source)
      totals.set(source, { count: count + 1, sum: sum + value })
    },
    query: totalOf,
    snapshot: () => [...totals],
    install(saved: [string, Total][]): void {
      totals = new Map(saved)
    },
  }
}

/** Runs on every collector. */
export function collect(network: Network) {
  return network.groups.join({ key, machine: totalsMachine() })
}

/** Runs on a device whose node has `client: true`. The result of `add` resolves once the reading is stored. */
export function startDevice(network: Network, source: string) {
  const group = network.groups.join({ key, machine: totalsMachine(), copy: false })
  return function add(value: number) {
    return group.execute({ source, value }, { timeout: '24h' })
  }
}
