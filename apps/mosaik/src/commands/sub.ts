import { fstatSync } from 'node:fs'
import { Argument, InvalidArgumentError, Option, type ProgramCommand, type Run, wholeNumber } from '@mosaik/cli'
import { sleep } from '@mosaik/core'
import type { Consumer, Criteria } from '@mosaik/node'
import { connectToNetwork } from '../connect.ts'
import { safeJson } from '../data/files/cells.ts'
import { streamOf } from '../data/streams.ts'
import { toJson, valueOf } from '../data/values.ts'
import { createScreen } from '../terminal/screen.ts'
import { formatBytes, formatCount, plural } from '../terminal/units.ts'
import { reportAbsentProducers, reportWaitingSends } from './silent-stream.ts'

interface SubFlags {
  readonly name: string
  readonly where?: WhereRules
  readonly count?: number
  readonly rate?: boolean
  readonly take?: boolean
  readonly wait?: boolean
  readonly streamVersion?: number
}

const RATE_MS = 1_000

export const sub: ProgramCommand<SubFlags> = {
  name: 'sub',
  description: 'Prints the items of a stream, one line of JSON per item. It only watches, unless it writes to a file or has --take.',
  json: 'values',
  operands: [new Argument('<name>', 'name of the stream, as `mosaik ls streams` shows it')],
  flags: [
    new Option('--where <rule>', 'filter such as symbol=ETH, symbol=ETH,BTC or price>=100, repeatable').argParser(whereFlag),
    new Option('--count <number>', 'exit after this number of items').argParser(wholeNumber(1)),
    new Option('--rate', 'print the number of items per second instead of the items'),
    new Option('--take', 'count as a consumer, and so take the items that wait for one; the default if the items go to a file'),
    new Option('--wait', 'wait if no node has this stream yet'),
    new Option('--stream-version <number>', "version of the stream's definition, if there are several").argParser(wholeNumber(0)),
  ],
  async main(run) {
    const { options, signal } = run
    const takes = options.take === true || (options.rate !== true && fstatSync(1).isFile())
    using client = await connectToNetwork(run, takes ? 'acting' : 'listening')
    const { network } = client
    const overview = await client.monitor.refresh({ signal })
    const stream = streamOf(options.name, overview, options.streamVersion, options.wait === true)
    const where = options.where === undefined ? {} : { where: options.where as Criteria<unknown> }
    await using consumer = network.streams.consume(stream, where)
    const { clock } = network.discovery.endpoint
    using _outages = reportAbsentProducers(client, consumer, options.name)
    using _waits = takes ? undefined : reportWaitingSends(client, consumer, options.name)
    await (options.rate === true ? showRates(consumer, run, (ms) => sleep(clock, ms, { signal })) : showItems(consumer, run))
  },
}

async function showItems(consumer: Consumer<unknown>, { options, output, signal }: Run<SubFlags>): Promise<void> {
  const screen = createScreen(output, options)
  const begun = performance.now()
  let received = 0
  try {
    while (received < (options.count ?? Number.POSITIVE_INFINITY)) {
      const item = toJson(await consumer.receive({ signal }))
      received++
      output.value(item)
      screen.line(safeJson(JSON.stringify(item)))
    }
  } finally {
    const perSecond = received / Math.max(0.001, (performance.now() - begun) / 1_000)
    screen.note(`${plural(received, 'item')}, ${formatCount(perSecond)} per second, ${formatCount(consumer.stats.dropped)} dropped`)
  }
}

async function showRates(
  consumer: Consumer<unknown>,
  { options, output, signal }: Run<SubFlags>,
  pause: (ms: number) => Promise<void>,
): Promise<void> {
  const screen = createScreen(output, options)
  let before = consumer.stats
  const drained = drain(consumer, options.count, signal)
  let isOver = false
  void drained.finally(() => (isOver = true)).catch(() => {})
  while (!isOver) {
    await Promise.race([pause(RATE_MS), drained])
    const { stats } = consumer
    const [items, size, dropped] = [stats.datums - before.datums, stats.bytes - before.bytes, stats.dropped - before.dropped]
    before = stats
    output.value({ items, bytes: size, dropped, total: stats.datums })
    screen.line(
      `${formatCount(items).padStart(9)} items  ${formatBytes(size).padStart(9)}  ${formatCount(dropped)} dropped  ${formatCount(stats.datums)} in all`,
    )
  }
  await drained
}

async function drain(consumer: Consumer<unknown>, max: number = Number.POSITIVE_INFINITY, signal: AbortSignal): Promise<void> {
  for (let received = 0; received < max; received++) await consumer.receive({ signal })
}

const BOUNDS = { '>=': 'gte', '<=': 'lte', '>': 'gt', '<': 'lt' } as const
const RULE = /^([^=<>!]+)(>=|<=|=|>|<)(.*)$/s

export type WhereRules = Readonly<Record<string, unknown>>

/** Parses a rule such as `symbol=ETH`, `symbol=ETH,BTC` or `price>=100`, and adds it to the earlier `--where` rules. */
export function whereFlag(text: string, others: WhereRules = {}): WhereRules {
  const [, field = '', operator = '', word = ''] = RULE.exec(text) ?? []
  if (field === '') throw new InvalidArgumentError('Pass a field and its value, like symbol=ETH or price>=100.')
  const name = field.trim()
  if (operator !== '=')
    return { ...others, [name]: { ...(others[name] as object | undefined), [BOUNDS[operator as keyof typeof BOUNDS]]: valueOf(word) } }
  const isList = word.includes(',') && !/^\s*["[{]/.test(word)
  return { ...others, [name]: isList ? { in: word.split(',').map((each) => valueOf(each)) } : valueOf(word) }
}
