import { rename, rm, writeFile } from 'node:fs/promises'
import { Argument, type ProgramCommand } from '@mosaik/cli'
import { MosaikError } from '@mosaik/core'
import { createOrderBook } from '../market/order-book.ts'
import { marketOptions } from '../roles/protocol.ts'
import { printEvents } from './common.ts'
import { runAdmitted, type TicketFlags, ticketFlags } from './tickets.ts'

export const backupCommand: ProgramCommand<TicketFlags & { readonly file: string }> = {
  name: 'backup',
  description: 'Saves the order book of a running market, for "matcher --restore".',
  operands: [new Argument('<file>', 'file to write')],
  flags: ticketFlags(),
  main: (run) =>
    runAdmitted(
      run,
      async ({ network, admission, signal }) => {
        const { file } = run.options
        await using group = network.groups.join({ ...marketOptions(admission), machine: createOrderBook(), preference: 'observer' })
        const backup = await group.backup({ signal, timeout: '1m' })
        await replaceFile(file, backup)
        printEvents(run.output)('saved', { file, bytes: backup.length })
      },
      { dataDir: false },
    ).catch((cause: unknown) => {
      // A stopped program otherwise exits with 0, as after a complete backup.
      throw run.signal.aborted ? new MosaikError('ERR_INTERRUPTED', 'the backup was stopped; repeat it', { cause }) : cause
    }),
}

/** Replaces a file atomically, so that a failure leaves the earlier backup. */
async function replaceFile(file: string, bytes: Uint8Array): Promise<void> {
  const part = `${file}.${process.pid}.part`
  try {
    await writeFile(part, bytes, { mode: 0o600, flush: true })
    await rename(part, file)
  } catch (cause) {
    await rm(part, { force: true })
    throw new MosaikError('ERR_STORAGE', `${file} cannot be written: ${(cause as Error).message}`, { cause })
  }
}
