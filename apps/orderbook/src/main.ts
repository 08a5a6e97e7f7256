#!/usr/bin/env node
/** The order book program. It runs one role of the market or, with `demo`, all roles as child processes. */
import { runProgram } from '@mosaik/cli'
import { backupCommand } from './commands/backup.ts'
import { demoCommand } from './commands/demo.ts'
import { issueCommand } from './commands/issue.ts'
import { matcherCommand } from './commands/matcher.ts'
import { observerCommand } from './commands/observer.ts'
import { traderCommand } from './commands/trader.ts'

await runProgram({
  name: 'mosaik-orderbook',
  description: 'A market: traders send orders, a group of matchers keeps the book, observers see the fills.',
  commands: [matcherCommand, traderCommand, observerCommand, backupCommand, issueCommand, demoCommand],
})
