import { Option, type Output, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import { randomId } from '@mosaik/node'
import { DemoCluster } from '../demo/cluster.ts'
import { openMarket } from '../demo/open-market.ts'
import { type Result, runScenario } from '../demo/scenario.ts'
import { createView, silentView } from '../demo/view.ts'

/**
 * Maximum number of instructions (orders and cancels) per second that each trader sends with `--ui`, where the market
 * runs indefinitely.
 */
const MAX_UI_RATE = 100

interface DemoFlags {
  readonly count: number
  readonly rate: number
  readonly seed: string
  readonly ui: boolean
}

export const demoCommand: ProgramCommand<DemoFlags> = {
  name: 'demo',
  description: 'Starts a whole market on this host, kills its leader, and checks that no order was lost.',
  flags: [
    new Option('--count <number>', 'number of instructions that each of the two traders sends').argParser(wholeNumber(1)).default(6_000),
    new Option('--rate <number>', 'instructions per second of each trader').argParser(wholeNumber(1)).default(600),
    new Option('--seed <text>', 'seed of the generated orders').default('mosaik'),
    new Option(
      '--ui',
      `show the market on a live page until you press Ctrl+C, with at most ${MAX_UI_RATE} instructions per second per trader`,
    ).default(false),
  ],
  main: async ({ options, signal, output }) => {
    const view = output.isJson || options.quiet ? silentView(process.stderr) : createView(process.stdout, process.stderr)
    // The default network name is random, so that another demo on this machine does not join this one.
    const cluster = new DemoCluster({
      view,
      network: options.networkId ?? (options.ui ? `market-${randomId().slice(0, 4)}` : randomId()),
      signal,
    })
    try {
      if (options.ui) return await openMarket(cluster, { rate: Math.min(MAX_UI_RATE, options.rate), seed: options.seed, signal })
      const result = await runScenario(cluster, options)
      view.end()
      printResult(result, output)
      if (result.broken.length > 0) throw new Error(`the final consistency checks failed: ${result.broken.join('; ')}`)
    } finally {
      await cluster.kill()
      view.end()
    }
  },
}

function printResult({ sums, broken, failover, throughput }: Result, output: Output): void {
  output.event('summary', { ...sums, broken, failover, throughput })
  const {
    sent,
    accepted,
    orders,
    open,
    filled,
    cancelled,
    rejected,
    fills,
    fillsSeen,
    lotsSeen,
    notionalSeen,
    replicas,
    states,
    repeated,
  } = sums
  const is = (one: number, other: number): string => (one === other ? '=' : '≠')
  const lines = [
    '',
    `instructions  sent ${sent} ${is(sent, accepted)} accepted ${accepted} ${is(accepted, orders + cancelled + rejected)} orders ${orders} + cancels ${cancelled} + rejected ${rejected}; ${repeated} were sent again`,
    `orders        ${orders} ${is(orders, open + filled + cancelled)} open ${open} + filled ${filled} + cancelled ${cancelled}`,
    `fills         on the stream ${fillsSeen} ${is(fillsSeen, fills)} in the state machine ${fills}; ${lotsSeen} lots for ${notionalSeen} ticks`,
    `replicas      ${replicas} matchers with ${states === 1 ? 'the same state' : `${states} different states`}`,
    `fail-over     another leader after ${failover.leader} ms, the next fills after ${failover.fills} ms`,
    `throughput    ${throughput} instructions per second, as sent`,
    '',
    broken.length === 0 ? 'every sum holds' : `BROKEN: ${broken.join('; ')}`,
  ]
  for (const line of lines) output.say(line)
}
