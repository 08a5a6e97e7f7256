import { Argument, type ProgramCommand, type Run } from '@mosaik/cli'
import { connectToNetwork } from '../connect.ts'
import { displacedLines, unreportedCount } from '../monitor/collections.ts'
import type { Overview } from '../monitor/index.ts'
import { unopenedGroups } from '../monitor/stores.ts'
import { createScreen, type Screen } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'
import {
  COLLECTION_COLUMNS,
  collectionRows,
  FUNCTION_COLUMNS,
  functionRows,
  GROUP_COLUMNS,
  groupRows,
  headline,
  nameOrId,
  NODE_COLUMNS,
  nodeRows,
  STREAM_COLUMNS,
  streamRows,
} from './tables.ts'

const KINDS = ['nodes', 'streams', 'functions', 'groups', 'collections', 'databases'] as const
type Kind = (typeof KINDS)[number]

/** Time over which the rates of streams and functions are measured, ms. */
const MEASURE_MS = 1_000

export const ls: ProgramCommand<{ readonly what: Kind }> = {
  name: 'ls',
  description: 'Lists nodes, or what they offer: streams, functions, groups, collections, databases.',
  json: 'values',
  operands: [new Argument('[what]', 'what to list').choices(KINDS).default('nodes')],
  hasResult: () => true,
  async main(run: Run<{ readonly what: Kind }>) {
    const { options, output, signal } = run
    using client = await connectToNetwork(run, 'looking')
    const hasRates = options.what === 'streams' || options.what === 'functions'
    const found = await client.monitor.refresh({ signal, ...(hasRates && { measure: MEASURE_MS }) })
    const overview = { ...found, groups: [...found.groups, ...unopenedGroups(found)] }
    for (const value of valuesOf(overview, options.what)) output.value(value)
    show(overview, options.what, createScreen(output, options))
  },
}

function valuesOf(overview: Overview, what: Kind): readonly unknown[] {
  if (what !== 'nodes') return overview[what]
  return overview.nodes.filter(({ isVisitor }) => !isVisitor).map(({ report, ...node }) => ({ ...node, addresses: report?.node.addresses }))
}

function show(overview: Overview, what: Kind, screen: Screen): void {
  screen.line(headline(overview, screen.paint))
  screen.line()
  if (what === 'nodes') screen.table(NODE_COLUMNS, nodeRows(overview))
  else if (what === 'streams') screen.table(STREAM_COLUMNS, streamRows(overview))
  else if (what === 'functions') screen.table(FUNCTION_COLUMNS, functionRows(overview))
  else if (what === 'groups') screen.table(GROUP_COLUMNS, groupRows(overview))
  else if (what === 'databases') showCollections({ ...overview, collections: overview.databases, databases: [] }, screen, 'DATABASE')
  else showCollections(overview, screen)
}

function showCollections(overview: Overview, screen: Screen, title: string = 'COLLECTION'): void {
  screen.table(COLLECTION_COLUMNS.with(0, { ...COLLECTION_COLUMNS[0], title }), collectionRows(overview))
  for (const database of overview.databases) {
    const shown = database.size - unreportedCount(database, overview)
    if (shown < database.size)
      screen.note(`the database ${nameOrId(database)} has ${database.size} collections; only the ${shown} largest are listed`)
  }
  for (const collection of overview.collections) {
    const lines = displacedLines(collection)
    if (lines.length === 0) continue
    screen.line()
    screen.line(`Latest values that merges displaced in ${nameOrId(collection)}:`)
    for (const line of lines) screen.line(`  ${sanitize(line)}`)
  }
}
