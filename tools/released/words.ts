import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseProgram } from '@mosaik/cli'
import { createMetrics, createNetwork, defineMap, defineStream, groupKey } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { bootstrapCommand } from '../../apps/bootstrap/src/options.ts'
import { chatCommand } from '../../apps/chat/src/options.ts'
import { demoCommand } from '../../apps/orderbook/src/commands/demo.ts'
import { matcherCommand } from '../../apps/orderbook/src/commands/matcher.ts'
import { observerCommand } from '../../apps/orderbook/src/commands/observer.ts'
import { traderCommand } from '../../apps/orderbook/src/commands/trader.ts'

// `main.ts` also copies this file into the checkout of a release, and runs it there.

const ROOT = join(import.meta.dirname, '../..')

/** Returns the names that users' scripts and dashboards rely on, by category. */
export async function words(): Promise<Readonly<Record<string, readonly string[]>>> {
  const sources = read('{packages,apps}/*/src/**/*.ts')
  const pages = read('{packages,apps}/*/README.md')
  return {
    ...Object.fromEntries([bootstrapCommand, chatCommand].map((line) => [`flags and variables of ${line.name}`, flagsOf(line)])),
    ...Object.fromEntries(
      [matcherCommand, traderCommand, observerCommand, demoCommand].map((line) => [
        `flags and variables of mosaik-orderbook ${line.name}`,
        flagsOf({ ...line, name: 'mosaik-orderbook' }),
      ]),
    ),
    ...(await values()),
    metrics: await metrics(),
    'codes of errors': found(sources, /(?<=')ERR_\w+(?=')/g),
    events: [...firstCells(pages, 'event'), ...found(sources, /(?<=output\.event\(')[\w-]+/g)],
    'exit codes': firstCells(pages, 'exit code'),
  }
}

/** Returns what each entry point exports at run time. Bundled declarations do not show whether a class is only a type. */
async function values(): Promise<Record<string, readonly string[]>> {
  const { exports } = JSON.parse(read('package.json')) as { exports: object }
  const names: Record<string, readonly string[]> = {}
  for (const path of Object.keys(exports).filter((one) => one !== './package.json')) {
    const entryPoint = (path === '.' || path === './testing' ? '@mosaik/node' : '@mosaik') + path.slice(1)
    names[`values of ${entryPoint}`] = Object.keys((await import(entryPoint)) as object)
  }
  return names
}

function read(pattern: string): string {
  const paths = globSync(pattern, { cwd: ROOT }).toSorted()
  return paths.map((path) => readFileSync(join(ROOT, path), 'utf8')).join('\n')
}

function found(text: string, pattern: RegExp): readonly string[] {
  return [...new Set(text.match(pattern))].toSorted()
}

/** Returns the flags and variables that a program's `--help` lists. */
function flagsOf(line: Parameters<typeof parseProgram>[0]): readonly string[] {
  let help = ''
  try {
    parseProgram(line, ['--help'], {}, (command) => command.exitOverride().configureOutput({ writeOut: (text) => void (help += text) }))
  } catch {
    // The parser throws after it has printed the help.
  }
  return found(help, /(?<![\w-])(?:--?[a-z][\w-]*|MOSAIK_\w+)/g)
}

/** Returns the names and kinds of the metrics of a node that uses every layer. */
async function metrics(): Promise<readonly string[]> {
  const listen = ['/ip4/127.0.0.1/tcp/0']
  const kept = createMetrics()
  await using one = await createNetwork('released', { listen, metrics: kept })
  await using two = await createNetwork('released', { listen, discovery: { bootstrap: one.local.addresses } })
  await send(one, two)
  await send(two, one)
  await one.collections.writer(defineMap('map', undefined, { consensus: 'fast' })).insert(1, 2)
  await one.groups.join({ key: groupKey('x'), consensus: 'fast' }).when.isLeader()
  return found(kept.text(), /(?<=^# TYPE ).*$/gm)
}

async function send(from: Network, to: Network): Promise<void> {
  const stream = defineStream(`from ${from.local.id}`)
  const consumer = to.streams.consume(stream)
  await from.streams.produce(stream).send(1)
  await consumer.receive()
}

/** Returns the first column of all tables whose first heading is `heading`. */
function firstCells(pages: string, heading: string): readonly string[] {
  const tables = pages.split(/\n(?!\|)/).filter((part) => part.trimStart().startsWith(`| ${heading} |`))
  const rows = tables.flatMap((table) => table.trimStart().split('\n').slice(2))
  return [...new Set(rows.map((row) => row.split('|')[1]?.replaceAll('`', '').trim() ?? ''))].toSorted()
}
