import { Option, type ProgramCommand, wholeNumber } from '@mosaik/cli'
import { visit } from '../connect.ts'
import type { Overview } from '../monitor/index.ts'
import { onQuitKey, openPicture } from '../terminal/full-screen.ts'
import { createScreen } from '../terminal/screen.ts'
import { type Paint, tableOf } from '../terminal/table.ts'
import { cut, shown, widthOf } from '../terminal/text.ts'
import { duration } from '../terminal/units.ts'
import { groupRows, GROUPS, headline, nodeRows, NODES, streamRows, STREAMS } from './tables.ts'

const SECTIONS = [
  [STREAMS, streamRows],
  [GROUPS, groupRows],
  [NODES, nodeRows],
] as const
const WARNINGS = 5
/** Rows and columns of what is no terminal. */
const ENDLESS = Number.POSITIVE_INFINITY
const MEASURE_MS = 1_000

export const top: ProgramCommand<{ readonly interval: number; readonly count?: number }> = {
  name: 'top',
  description: 'Shows the whole network live: streams with rates, groups, nodes, warnings. q ends it.',
  json: 'values',
  flags: [
    new Option('--interval <seconds>', 'between two pictures').argParser(wholeNumber(1)).default(1),
    new Option('--count <number>', 'number of updates after which it ends').argParser(wholeNumber(1)),
  ],
  async main(run) {
    const { options, output, signal } = run
    using seen = await visit(run, 'looking')
    const { lookout } = seen
    const screen = createScreen(output, options)
    const isLive = process.stdout.isTTY && !output.isJson && !options.quiet
    // Whoever looks sees something at once; whoever counts gets rates from the first picture on.
    if (!isLive) await lookout.refresh({ measure: MEASURE_MS, signal })
    const quit = new AbortController()
    const ended = AbortSignal.any([signal, quit.signal])
    const fresh = lookout.keepFresh(options.interval * 1_000, { signal: ended })
    const draw = (): void =>
      picture?.draw(pictureOf(lookout.overview.value, process.stdout.columns || 80, process.stdout.rows || 24, screen.paint))
    using picture = isLive ? openPicture(process.stdout, () => draw()) : undefined
    const letGo = isLive ? onQuitKey(process.stdin, () => quit.abort()) : () => {}
    try {
      let [rounds, at] = [0, 0]
      for (let overview = lookout.overview.value; ; overview = await lookout.overview.changed({ signal: ended })) {
        draw()
        if (overview.at === at) continue // the catalog has changed, and nobody was asked
        at = overview.at
        output.value(overview)
        if (!isLive) for (const line of pictureOf(overview, ENDLESS, ENDLESS, screen.paint)) screen.line(line)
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

/** Everything in as many lines as there are rows: what needs attention stands first in each part. */
export function pictureOf(overview: Overview, width: number, rows: number, paint: Paint): readonly string[] {
  const warnings = overview.warnings.slice(0, WARNINGS).map(({ name, text, lastAt }) => {
    const line = `${duration(Math.max(0, Date.now() - lastAt))} ago  ${shown(name)}: ${shown(text)}`
    return paint('yellow', cut(line, width))
  })
  const parts = SECTIONS.map(([columns, rowsOf]) => {
    const found = rowsOf(overview)
    return found.length === 0 ? [] : tableOf(columns, found, width, paint)
  })
  const plain = headline(overview, (_, text) => text)
  const blocks = [[widthOf(plain) > width ? cut(plain, width) : headline(overview, paint)], ...parts, warnings]
  return fitted(blocks.filter((block) => block.length > 0), rows) // prettier-ignore
}

/** Shortens the longest blocks until all fit, and says how many lines are missing. */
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
