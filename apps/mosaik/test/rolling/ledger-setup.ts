/** The module for `mosaik serve --setup` that makes a replica a member of the ledger. SIGUSR2 calls `upgrade()`, and then takes a backup. */
import type { Network } from '@mosaik/node'
import { ledgerOptions } from './ledger.ts'

export function start(network: Network): void {
  const ledger = network.groups.join(ledgerOptions())
  async function watch(): Promise<void> {
    for await (const event of ledger.events()) if (['diverged', 'superseded', 'failed'].includes(event.type)) fail(event)
  }
  async function upgrade(): Promise<void> {
    await ledger.upgrade()
    await ledger.backup({ to: `${process.env['MOSAIK_DATA_DIR']}.db` })
  }
  watch().catch(fail)
  process.on('SIGUSR2', () => {
    upgrade().catch(fail)
  })
}

function fail(cause: unknown): never {
  console.error(cause)
  process.exit(1)
}
