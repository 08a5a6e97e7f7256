import { defineMap } from 'mosaik'
import type { Network } from 'mosaik'
import { Report } from './report.ts'

export const Totals = defineMap<string, { count: number; sum: number }>('totals')

/** Runs on every collector. The call returns once a majority of the collectors has stored the batch. */
export function collect(network: Network) {
  const totals = network.database('fleet').writer(Totals)
  network.functions.serve(Report, async ({ source, offset, values }) => {
    await totals.update(source, (total = { count: 0, sum: 0 }) => {
      const unseen = values.slice(Math.max(0, total.count - offset)) // a repeated call adds nothing
      return { count: Math.max(total.count, offset + values.length), sum: unseen.reduce((sum, value) => sum + value, total.sum) }
    })
  })
  return totals
}
