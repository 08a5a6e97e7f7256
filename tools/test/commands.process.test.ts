import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it, vi } from 'vitest'
import { sized, TIME_FACTOR } from './time.ts'
import { COMMANDS } from './commands.ts'
import type { Command } from './commands.ts'
import { commandsOf, sessions } from './shell.ts'
import { addressOf, killAll, type } from './terminal.ts'
import type { Terminal } from './terminal.ts'

// The commands run from the sources, as the pages say.
process.env.NODE_OPTIONS = '--conditions=@mosaik/bundled'

vi.setConfig({ maxConcurrency: 2, testTimeout: 120_000 * TIME_FACTOR, hookTimeout: 20_000 * TIME_FACTOR })

const directory = mkdtempSync(join(tmpdir(), 'mosaik-commands-'))
vi.stubEnv('TMPDIR', directory) // The commands' temporary files are deleted with this directory.
// These variables keep the pages' programs on loopback, unless a page gives its own addresses.
vi.stubEnv('MOSAIK_LISTEN', '/ip4/127.0.0.1/udp/0/quic-v1')
vi.stubEnv('MOSAIK_CHAT_NO_MDNS', 'true')
afterAll(() => {
  killAll()
  rmSync(directory, { recursive: true, maxRetries: 10 })
})

/** Matches the placeholders that a reader replaces with an address. */
const PLACE = /<[a-z ]+>|\bADDRESS\b/

interface Typed {
  readonly how: Command
  readonly typed: string
}

const seen = new Set<Command>()
const started: { readonly at: string; readonly all: readonly Typed[] }[] = []
for (const block of sessions) {
  const all = commandsOf(block).flatMap(({ command, typed }) => {
    const how = COMMANDS.find((one) => command.split('\n').includes(one.command))
    if (how?.inCampaign && sized(true, false)) return []
    return how === undefined || how.elsewhere !== undefined || (seen.has(how) && how.ends) ? [] : [{ how, typed }]
  })
  for (const { how } of all) seen.add(how)
  if (all.length > 0) started.push({ at: block.at, all })
}

it.concurrent.each(started.map(({ at, all }) => [at, all] as const))('the commands of %s do what they should', async (_, all) => {
  // Each block has its own directory, so nodes with the same network name find each other only within a block.
  const env = { MOSAIK_MACHINE_DIR: mkdtempSync(join(directory, 'machine-')) }
  const terminals: { readonly how: Command; readonly terminal: Terminal }[] = []
  for (const { how, typed } of all) {
    if (how.before !== undefined) terminals.push({ how: { command: how.before }, terminal: type(how.before, env) })
    const address = PLACE.test(typed) ? await addressOf(terminals[0]!.terminal) : ''
    for (let i = 0; i < (how.times ?? 1); i++) terminals.push({ how, terminal: run(typed.replace(PLACE, address), how, env) })
  }
  const outcomes = terminals.map(async ({ how, terminal }) => {
    if (how.prints !== undefined) await terminal.first(how.prints)
    if (how.ends === true) expect(await terminal.ended, how.command).toBe(0)
  })
  const failed = (await Promise.allSettled(outcomes)).filter((outcome) => outcome.status === 'rejected')
  if (failed.length > 0) throw new Error(failed.map(({ reason }) => String(reason)).join('\n\n'))
  for (const { terminal } of terminals) terminal.kill()
})

function run(line: string, { smaller = [], folder }: Command, env: NodeJS.ProcessEnv): Terminal {
  const typed = smaller.reduce((all, [page, test]) => all.replaceAll(page, test), line)
  // In the reader's project, `node` finds the installed package. Here, the condition leads it to the sources.
  const inProject = `cd examples/${folder} && export NODE_OPTIONS="$NODE_OPTIONS --conditions=@mosaik/source" && ${typed}`
  return type(folder === undefined ? typed : inProject, { ...env, SMALLER: JSON.stringify(smaller) })
}
