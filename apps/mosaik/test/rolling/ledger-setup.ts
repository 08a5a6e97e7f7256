/** The module for `mosaik serve --setup` that makes a replica a member of both SQLite groups. SIGUSR2 calls `upgrade()`, and then takes a backup. */
import type { Network } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { ledgerOptions, PAYMENTS } from './ledger.ts'

export function start(network: Network): void {
  const ledger = network.groups.join(ledgerOptions())
  const payments = openSql(network, PAYMENTS).group
  async function watch(events: AsyncIterable<{ readonly type: string }>): Promise<void> {
    for await (const event of events) if (['diverged', 'superseded', 'failed'].includes(event.type)) fail(event)
  }
  async function upgrade(): Promise<void> {
    await payments.upgrade?.()
    await payments.backup?.({ to: `${process.env['MOSAIK_DATA_DIR']}.payments.db` })
    await ledger.upgrade()
    await ledger.backup({ to: `${process.env['MOSAIK_DATA_DIR']}.db` })
  }
  for (const group of [ledger, payments]) watch(group.events()).catch(fail)
  process.on('SIGUSR2', () => {
    upgrade().catch(fail)
  })
}

function fail(cause: unknown): never {
  console.error(cause)
  process.exit(1)
}
