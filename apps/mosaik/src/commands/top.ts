import { Option, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import { connectToNetwork } from '../connect.ts'
import type { Overview } from '../monitor/index.ts'
import { onQuitKey, openFullScreen } from '../terminal/full-screen.ts'
import { createScreen } from '../terminal/screen.ts'
import { type Paint, tableOf } from '../terminal/table.ts'
import { sanitize, truncateToWidth, widthOf } from '../terminal/text.ts'
import { formatDuration } from '../terminal/units.ts'
import {
  FUNCTION_COLUMNS,
  functionRows,
  GROUP_COLUMNS,
  groupRows,
  headline,
  NODE_COLUMNS,
  nodeRows,
  STREAM_COLUMNS,
  streamRows,
} from './tables.ts'

const SECTIONS = [
  [STREAM_COLUMNS, streamRows],
  [FUNCTION_COLUMNS, functionRows],
  [GROUP_COLUMNS, groupRows],
  [NODE_COLUMNS, nodeRows],
] as const
const WARNINGS = 5
/** The unlimited width and height that are used when the output is not a terminal. */
const ENDLESS = Number.POSITIVE_INFINITY
const MEASURE_MS = 1_000

export const top: ProgramCommand<{ readonly interval: number; readonly count?: number }> = {
  name: 'top',
  description: 'Shows the whole network live: streams and functions with rates, groups, nodes, warnings. Press q to quit.',
  json: 'values',
  flags: [
    new Option('--interval <seconds>', 'time between updates').argParser(wholeNumber(1)).default(1),
    new Option('--count <number>', 'exit after this number of updates').argParser(wholeNumber(1)),
  ],
  async main(run) {
    const { options, output, signal } = run
    using client = await connectToNetwork(run, 'looking')
    const { monitor } = client
    const screen = createScreen(output, options)
    const isLive = process.stdout.isTTY && !output.isJson && !options.quiet
    // When printing line by line, measure the rates first so that the first update includes them. The full-screen
    // display (`isLive`) does not wait, and appears at once.
    if (!isLive) await monitor.refresh({ measure: MEASURE_MS, signal })
    const quit = new AbortController()
    const ended = AbortSignal.any([signal, quit.signal])
    const fresh = monitor.keepFresh(options.interval * 1_000, { signal: ended })
    const draw = (): void =>
      fullScreen?.draw(renderScreen(monitor.overview.value, process.stdout.columns || 80, process.stdout.rows || 24, screen.paint))
    using fullScreen = isLive ? openFullScreen(process.stdout, () => draw()) : undefined
    const letGo = isLive ? onQuitKey(process.stdin, () => quit.abort()) : () => {}
    try {
      let [rounds, at] = [0, 0]
      for (let overview = monitor.overview.value; ; overview = await monitor.overview.changed({ signal: ended })) {
        draw()
        if (overview.at === at) continue // print only after a new polling round, which changes `at`
        at = overview.at
        output.value(overview)
        if (!isLive) for (const line of renderScreen(overview, ENDLESS, ENDLESS, screen.paint)) screen.line(line)
        if (++rounds === options.count) break
      }
    } catch (error) {
      if (!quit.signal.aborted) throw error
    } finally {
      letGo()
      quit.abort()
      await fresh
    }
  },
}

/** Renders the overview in at most `rows` lines. Each section lists the entries that need attention first. */
function renderScreen(overview: Overview, width: number, rows: number, paint: Paint): readonly string[] {
  const warnings = overview.warnings.slice(0, WARNINGS).map(({ name, text, lastAt }) => {
    const line = `${formatDuration(Math.max(0, Date.now() - lastAt))} ago  ${sanitize(name)}: ${sanitize(text)}`
    return paint('yellow', truncateToWidth(line, width))
  })
  const parts = SECTIONS.map(([columns, rowsOf]) => {
    const found = rowsOf(overview)
    return found.length === 0 ? [] : tableOf(columns, found, width, paint)
  })
  const plain = headline(overview, (_, text) => text)
  const blocks = [[widthOf(plain) > width ? truncateToWidth(plain, width) : headline(overview, paint)], ...parts, warnings]
  return fitted(blocks.filter((block) => block.length > 0), rows) // prettier-ignore
}

/**
 * Shortens the longest blocks of lines until all blocks fit into `rows` lines. A shortened block ends with the number
 * of omitted lines.
 */
function fitted(blocks: readonly (readonly string[])[], rows: number): readonly string[] {
  const heights = blocks.map(({ length }) => length)
  const needed = (): number => heights.reduce((a, b) => a + b, blocks.length - 1)
  while (needed() > rows) {
    const tallest = Math.max(...heights)
    if (tallest <= 3) break
    heights[heights.indexOf(tallest)] = tallest - 1
  }
  return blocks.flatMap((block, i) => {
    const height = heights[i] ?? 0
    const kept = block.length > height ? [...block.slice(0, height - 1), `… ${block.length - height + 1} more`] : block
    return i === 0 ? kept : ['', ...kept]
  })
}
