import { finished } from 'node:stream/promises'
import { Option, type Output, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import { encodingFlag } from '@mosaik/cli/internal'
import { MosaikError } from '@mosaik/core'
import { checkMarketName } from '../market/check-instruction.ts'
import type { TraderInstruction } from '../market/types.ts'
import type { BadLineError } from '../orders/read-orders.ts'
import type { AsyncSource } from '../roles/read-ahead.ts'
import { checkFile, fromFile, generated, heldAfter } from '../roles/source.ts'
import { runTrader } from '../roles/trader.ts'
import { pairsFlag, printEvents } from './common.ts'
import { runAdmitted, type TicketFlags, ticketFlags } from './tickets.ts'

interface TraderFlags extends TicketFlags {
  readonly name: string
  readonly seed: string
  readonly pairs: readonly string[]
  readonly count: number
  readonly rate?: number
  readonly holdAfter?: number
  readonly orders?: string
  readonly encoding?: string
  readonly bad: 'skip' | 'fail'
}

const UNCHECKED =
  'the market cannot tell whether %d of the skipped instructions are those that it has taken, because its leader has no checksum of them; start the matchers with --upgrade, so that they keep checksums of later instructions'

export const traderCommand: ProgramCommand<TraderFlags> = {
  name: 'trader',
  description: 'Sends generated orders, or those of a file, and retries until each is acknowledged.',
  flags: [
    new Option('--name <text>', 'name of the trader whose orders are generated').default('trader-1'),
    new Option('--seed <text>', 'seed of the generated orders').default('mosaik'),
    pairsFlag('pairs of the generated orders'),
    new Option('--count <number>', 'number of instructions to generate').argParser(wholeNumber(0)).default(1_000),
    new Option('--rate <number>', 'instructions per second; default: as fast as the market accepts them').argParser(wholeNumber(1)),
    new Option('--hold-after <number>', 'pause after this number of generated instructions until standard input ends')
      .argParser(wholeNumber(0))
      .conflicts('orders'),
    new Option('--orders <file>', 'send the orders in this CSV or JSON file instead of generated ones'),
    encodingFlag('that file'),
    new Option('--bad <what>', 'what to do with a line that is not an order').choices(['skip', 'fail']).default('fail'),
    ...ticketFlags(),
  ],
  defaults: { tags: ['trader'] },
  main: async (run) => {
    const { signal, output, logger, options } = run
    const { rate, orders, bad, encoding } = options
    if (orders === undefined) checkGenerated(options)
    else if (bad === 'fail') await checkFile(orders, { signal, encoding })
    await runAdmitted(run, async (node) => {
      const source = sourceOf(options, output)
      const onEnd = (_: unknown, unchecked: number): void => {
        if (unchecked > 0) logger.warn(UNCHECKED, unchecked)
      }
      const totals = await runTrader({ ...node, source, emit: printEvents(output), onEnd, ...(rate !== undefined && { rate }) })
      if (orders !== undefined && totals.sent + totals.takenBefore === 0) logger.warn(`${orders} has no orders, so nothing was sent`)
      if (totals.takenBefore > 0) logger.warn('%s', skippedWarning(totals.takenBefore, orders))
      printEvents(output)('totals', { ...totals })
    })
  },
}

function skippedWarning(count: number, file: string | undefined): string {
  const skipped = `skipped ${count} instruction${count === 1 ? '' : 's'} as already taken, because the market has the same trader and sequence number`
  if (file === undefined) return `${skipped}; to send new ones, pass another --name or a higher --count`
  return `${skipped}. Each file is renumbered from 1: if ${file} has new instructions, append them to the file that was sent before and send that, or use other trader names`
}

/**
 * Validates `--name` and `--pairs`. These flags apply only to generated orders, because orders from a file already name
 * their trader and pair.
 */
function checkGenerated({ name, pairs }: TraderFlags): void {
  if (pairs.length === 0)
    throw new MosaikError('ERR_INVALID_OPTION', '--pairs is empty; pass one or more pairs, such as APPLE/EUR,PEAR/EUR')
  try {
    checkMarketName('--name', name)
    for (const pair of pairs) checkMarketName('--pairs', pair)
  } catch (error) {
    throw new MosaikError('ERR_INVALID_OPTION', (error as Error).message, { cause: error })
  }
}

function sourceOf(
  { orders, encoding, bad, name, seed, pairs, count, holdAfter = count }: TraderFlags,
  output: Output,
): AsyncSource<TraderInstruction> {
  if (orders === undefined) return (signal) => heldAfter(generated(name, seed, pairs, count), holdAfter, () => endOfInput(signal))
  if (bad === 'fail') return (signal) => fromFile(orders, { signal, encoding })
  const onSkip = ({ message, line }: BadLineError): void => {
    output.say(`skipped  ${message}`)
    output.event('skipped', { line, message })
  }
  return (signal) => fromFile(orders, { onBad: 'skip', onSkip, signal, encoding })
}

async function endOfInput(signal: AbortSignal): Promise<void> {
  try {
    await finished(process.stdin.resume(), { signal, writable: false })
  } finally {
    process.stdin.pause() // otherwise stdin keeps the process alive
  }
}
