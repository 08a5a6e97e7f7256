import { Option } from '@mosaik/cli'
import type { Program, ProgramCommand } from '@mosaik/cli'
import { backup } from './backup.ts'
import { beacon } from './beacon.ts'
import { bench } from './bench.ts'
import { call } from './call.ts'
import { collectionCommands } from './collection.ts'
import { context } from './context.ts'
import { dht } from './dht.ts'
import { doctor } from './doctor.ts'
import { group } from './group.ts'
import { history } from './history.ts'
import { jobs } from './jobs.ts'
import { locks } from './locks.ts'
import { ls } from './ls.ts'
import { pub } from './pub.ts'
import { readKey } from './read-key.ts'
import { restore } from './restore.ts'
import { serve } from './serve.ts'
import { sql } from './sql.ts'
import { sub } from './sub.ts'
import { top } from './top.ts'
import { topic } from './topic.ts'
import { ui } from './ui.ts'

const networkCommands: readonly ProgramCommand<never>[] = [
  ls,
  group,
  ...collectionCommands,
  locks,
  jobs,
  topic,
  sql,
  backup,
  restore,
  pub,
  sub,
  call,
  doctor,
  top,
  ui,
  bench,
  dht,
  beacon,
  serve,
]

/**
 * Adds `--context`, which `withContext` reads before the other flags are parsed, and `--setup`, which `startCliNode` reads.
 */
const withSharedFlags = (command: ProgramCommand<never>): ProgramCommand => ({
  ...(command as ProgramCommand),
  flags: [
    ...(command.flags ?? []),
    new Option('--context <name>', 'saved network to use, see `mosaik context`'),
    ...(command === dht
      ? []
      : [new Option('--setup <file>', 'module that exports start(network), to add tickets, or options(name), such as requireTicket')]),
  ],
})

export const program: Extract<Program, { readonly commands: unknown }> = {
  name: 'mosaik',
  description: 'Inspects and operates a running network.',
  commands: [...networkCommands.map(withSharedFlags), history as ProgramCommand, readKey as ProgramCommand, context as ProgramCommand],
}
