import { Argument, type ProgramCommand, type Run } from '@mosaik/cli'
import { MosaikError, type Network } from '@mosaik/node'
import { findsProgram, startCliNode, waitForPeers, withMonitor } from '../connect.ts'
import { checkAddress, checkOwnPorts, checkSecretMismatch } from '../monitor/connectivity.ts'
import { diagnose } from '../monitor/diagnose.ts'
import type { Finding, Overview } from '../monitor/types.ts'
import { createScreen, type Screen } from '../terminal/screen.ts'
import type { Colour } from '../terminal/table.ts'
import { padToWidth, sanitize } from '../terminal/text.ts'
import { formatDuration, plural, timeOfDay } from '../terminal/units.ts'

const MARKS = { ok: ['✓', 'green'], warning: ['!', 'yellow'], problem: ['✗', 'red'] } as const satisfies Record<
  Finding['verdict'],
  readonly [string, Colour]
>
const MEASURE_MS = 1_000
const CHECK_WIDTH = 9
/** Number of timeline events that are printed as text. `--json` prints all of them. */
const EVENTS = 20

export const doctor: ProgramCommand<{ readonly address?: string }> = {
  name: 'doctor',
  description:
    'Diagnoses a network or the connection to an address, suggests fixes, and lists recent events. Exits with code 1 if there is a problem.',
  json: 'values',
  operands: [new Argument('[address]', 'address of a node that should be reachable')],
  hasResult: () => true,
  async main(run) {
    const { options, signal, output } = run
    const screen = createScreen(output, options)
    let problems = 0
    const tell = (finding: Finding): void => {
      const [mark, colour] = MARKS[finding.verdict]
      if (finding.verdict === 'problem') problems++
      output.value(finding)
      screen.line(`${screen.paint(colour, mark)} ${padToWidth(finding.check, CHECK_WIDTH)}${sanitize(finding.text)}`)
      if (finding.help !== undefined) screen.line(`  ${' '.repeat(CHECK_WIDTH)}${screen.paint('gray', `→ ${sanitize(finding.help)}`)}`)
    }
    const network = await startCliNode(run, 'looking')
    tell({ check: 'network', verdict: 'ok', text: `${options.networkId}, id ${network.id.slice(0, 10)}` })
    tell(checkOwnPorts(network))
    if (options.address !== undefined) tell(await checkAddress(network, options.address, signal))
    if (await findsPeers(run, network, tell)) {
      await findsProgram(network, signal)
      using client = withMonitor(network)
      const overview = await client.monitor.refresh({ measure: MEASURE_MS, signal })
      for (const finding of diagnose(overview, Date.now())) tell(finding)
      for (const event of overview.timeline.toReversed()) output.value({ check: 'timeline', verdict: 'ok', ...event })
      showTimeline(overview, screen)
    }
    if (problems > 0) throw new MosaikError('ERR_UNHEALTHY', `${plural(problems, 'problem')} found`)
  },
}

function showTimeline({ timeline, at: now }: Overview, screen: Screen): void {
  if (timeline.length === 0) return
  const latest = timeline.slice(0, EVENTS).map((event) => ({ ...event, age: `${formatDuration(now - event.at)} ago` }))
  const width = Math.max(...latest.map(({ age }) => age.length))
  screen.line()
  screen.line(timeline.length > EVENTS ? `Timeline (the latest ${EVENTS} of ${timeline.length} events; --json has all)` : 'Timeline')
  for (const { at, age, text } of latest.toReversed())
    screen.line(`  ${screen.paint('gray', `${timeOfDay(at)}  ${padToWidth(age, width, 'left')}`)}  ${sanitize(text)}`)
}

async function findsPeers(run: Pick<Run, 'options' | 'signal'>, network: Network, tell: (finding: Finding) => void): Promise<boolean> {
  try {
    await waitForPeers(network, run)
    return true
  } catch (error) {
    run.signal.throwIfAborted()
    if (!MosaikError.is(error, 'ERR_UNREACHABLE')) throw error
    const help =
      'pass the address of a node: mosaik doctor ADDRESS; a node prints its addresses when it starts (with --json, in the event `started`)'
    tell(checkSecretMismatch(network) ?? { check: 'nodes', verdict: 'problem', text: 'no node was found by the name of the network', help })
    return false
  }
}
