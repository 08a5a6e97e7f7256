#!/usr/bin/env node
/** The `mosaik` command, which inspects and operates a running network. */
import { runProgram } from '@mosaik/cli'
import { program } from './commands/index.ts'
import { readContexts, withContext } from './contexts.ts'
import { besideService, inheritedSettings } from './inherited-settings.ts'

const BAD_ARGUMENTS = 2

const argv = process.argv.slice(2)
const warn = (message: string): void => void process.stderr.write(`mosaik: ${message}\n`)

/**
 * Returns the environment variables, completed with the saved context: a stored set of connection flags. If that
 * context cannot be used, prints the reason and returns undefined.
 */
function environment(): NodeJS.ProcessEnv | undefined {
  try {
    return { ...withContext({ read: readContexts, warn }, argv, process.env) }
  } catch (error) {
    warn(error instanceof Error ? error.message : String(error))
    process.exitCode = BAD_ARGUMENTS
    return undefined
  }
}

const env = environment()
if (env !== undefined) {
  const inherited = inheritedSettings(argv, process.env, env)
  const commands = program.commands.map((command) =>
    ['beacon', 'serve'].includes(command.name) ? command : besideService(command, inherited),
  )
  await runProgram({ ...program, commands }, argv, env)
}
