import { finished } from 'node:stream/promises'
import { Option, type Output, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import { MosaikError } from '@mosaik/core'
import { checkMarketName } from '../market/check-instruction.ts'
import type { TraderInstruction } from '../market/types.ts'
import type { BadLineError } from '../orders/read-orders.ts'
import type { AsyncSource } from '../roles/read-ahead.ts'
import { checkFile, fromFile, generated, heldAfter } from '../roles/source.ts'
import { runTrader } from '../roles/trader.ts'
import { pairsFlag, printEvents } from './common.ts'

interface TraderFlags {
  readonly name: string
  readonly seed: string
  readonly pairs: readonly string[]
  readonly count: number
  readonly rate?: number
  readonly holdAfter?: number
  readonly orders?: string
  readonly bad: 'skip' | 'fail'
}

export const traderCommand: ProgramCommand<TraderFlags> = {
  name: 'trader',
  description: 'Sends orders until each was taken, generated ones or those of a file.',
  flags: [
    new Option('--name <text>', 'of the trader whose orders are generated').default('trader-1'),
    new Option('--seed <text>', 'decides what is generated').default('mosaik'),
    pairsFlag('of what is generated'),
    new Option('--count <number>', 'how many instructions are generated').argParser(wholeNumber(0)).default(1_000),
    new Option('--rate <number>', 'instructions per second; as fast as they are taken when absent').argParser(wholeNumber(1)),
    new Option('--hold-after <number>', 'pause after this number of generated instructions until standard input ends')
      .argParser(wholeNumber(0))
      .conflicts('orders'),
    new Option('--orders <file>', 'send what this file has, CSV or JSON lines, in place of generated orders'),
    new Option('--bad <what>', 'on a line that is not an order: stop, or skip it').choices(['skip', 'fail']).default('fail'),
  ],
  defaults: { tags: ['trader'] },
  main: async ({ connect, signal, output, logger, options }) => {
    const { rate, orders, bad } = options
    if (orders === undefined) checkGenerated(options)
    else if (bad === 'fail') await checkFile(orders, signal)
    const { network } = await connect()
    const source = sourceOf(options, output)
    const totals = await runTrader({ network, source, signal, emit: printEvents(output), ...(rate !== undefined && { rate }) })
    if (orders !== undefined && totals.sent + totals.takenBefore === 0) logger.warn(`${orders} has no orders, so nothing was sent`)
    printEvents(output)('totals', { ...totals })
  },
}

/** Orders of a file have names of their own. */
function checkGenerated({ name, pairs }: TraderFlags): void {
  if (pairs.length === 0) throw new MosaikError('ERR_INVALID_OPTION', '--pairs names no pair; give one or more, such as APPLE/EUR,PEAR/EUR')
  try {
    checkMarketName('--name', name)
    for (const pair of pairs) checkMarketName('--pairs', pair)
  } catch (error) {
    throw new MosaikError('ERR_INVALID_OPTION', (error as Error).message, { cause: error })
  }
}

function sourceOf(
  { orders, bad, name, seed, pairs, count, holdAfter = count }: TraderFlags,
  output: Output,
): AsyncSource<TraderInstruction> {
  if (orders === undefined) return (signal) => heldAfter(generated(name, seed, pairs, count), holdAfter, () => endOfInput(signal))
  if (bad === 'fail') return (signal) => fromFile(orders, { signal })
  const onSkip = ({ message, line }: BadLineError): void => {
    output.say(`skipped  ${message}`)
    output.event('skipped', { line, message })
  }
  return (signal) => fromFile(orders, { onBad: 'skip', onSkip, signal })
}

async function endOfInput(signal: AbortSignal): Promise<void> {
  try {
    await finished(process.stdin.resume(), { signal, writable: false })
  } finally {
    process.stdin.pause() // or it keeps the process alive
  }
}
