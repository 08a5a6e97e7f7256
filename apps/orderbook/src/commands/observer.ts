import { Option, type Output, type ProgramCommand } from '@mosaik/cli'
import type { Fill } from '../market/types.ts'
import { runObserver } from '../roles/observer.ts'
import { pairsFlag, printEvents } from './common.ts'
import { runAdmitted, type TicketFlags, ticketFlags } from './tickets.ts'

export const observerCommand: ProgramCommand<TicketFlags & { readonly pairs: readonly string[]; readonly fills: boolean }> = {
  name: 'observer',
  description: 'Shows all fills, best and last prices, and positions.',
  flags: [pairsFlag('pairs whose best prices are shown'), new Option('--fills', 'print each fill').default(false), ...ticketFlags()],
  defaults: { tags: ['observer'] },
  main: async (run) => {
    const { output, options } = run
    const onFills = options.fills ? printFills(output) : (): void => {}
    await runAdmitted(run, (node) => runObserver({ ...node, pairs: options.pairs, emit: printEvents(output), onFills }))
  },
}

function printFills(output: Output): (fills: readonly Fill[]) => void {
  return (fills) => {
    output.event('fills', { fills })
    for (const { number, pair, price, quantity, buyer, seller } of fills) {
      output.say(`fill ${number}  ${pair}  ${quantity} at ${price}  buyer ${buyer.trader}  seller ${seller.trader}`)
    }
  }
}
