import { readFile } from 'node:fs/promises'
import { MosaikError } from '@mosaik/core'
import { Option } from '@mosaik/cli'
import type { ProgramCommand } from '@mosaik/cli'
import { fileLog } from '@mosaik/node'
import { runMatcher } from '../roles/matcher.ts'
import { printEvents } from './common.ts'
import { runAdmitted, type TicketFlags, ticketFlags } from './tickets.ts'

interface MatcherFlags extends TicketFlags {
  readonly restore?: string
  readonly store?: string
  readonly check: boolean
  readonly upgrade: boolean
}

export const matcherCommand: ProgramCommand<MatcherFlags> = {
  name: 'matcher',
  description: 'Replicates the order book with the other matchers. The leader takes orders and publishes fills. Start three.',
  flags: [
    new Option('--store <directory>', 'store the book in this directory instead of in memory; needs --secret'),
    new Option('--check', 'verify the whole book whenever it is idle; slow for a large book').default(false),
    new Option('--upgrade', 'switch to the newest rules once all matchers have them; earlier releases can then no longer join').default(
      false,
    ),
    new Option('--restore <file>', 'start a new market from this backup; a market that exists keeps its book'),
    ...ticketFlags(),
  ],
  defaults: { tags: ['matcher'] },
  main: async (run) => {
    const { output, options } = run
    const { store, secret, check, upgrade } = options
    if (store !== undefined && secret === undefined) {
      throw new MosaikError('ERR_INVALID_OPTION', '--store needs --secret, because only the node identity that wrote a log can reopen it')
    }
    const restore = options.restore === undefined ? undefined : await readBackup(options.restore)
    const storage = store !== undefined && { storage: fileLog(store) }
    await runAdmitted(run, (node) =>
      runMatcher({ ...node, restore, emit: printEvents(output), isChecked: check, upgrades: upgrade, ...storage }),
    )
  },
}

function readBackup(file: string): Promise<Uint8Array> {
  return readFile(file).catch((cause: Error) => {
    throw new MosaikError('ERR_INVALID_OPTION', `--restore ${file} cannot be read: ${cause.message}; leave it out if the market exists`)
  })
}
