import { systemHostName } from '@mosaik/core/system'
import { type Logger, MosaikError, type Network, type NetworkOptions } from '@mosaik/node'
import { CommanderError } from 'commander'
import { type Connection, openConnection } from './connection.ts'
import type { EnvironmentVariables } from './environment.ts'
import type { ConnectionOptions } from './flags.ts'
import { createLog } from './log.ts'
import { createOutput, type EventFields, type Output } from './output.ts'
import { type CommandLine, type Parsed, parseProgram } from './parse.ts'
import { printableLines } from './printable.ts'
import { FAILED, watchForShutdown } from './shutdown.ts'

/** All in ms, the first two from the moment at which it is asked to end. */
const MAIN_GRACE_MS = 1_000
const LEAVE_TIMEOUT_MS = 4_000
const MAIN_GRACE_AFTER_CLOSE_MS = 500

const DONE = 0
const BAD_ARGUMENTS = 2

/** One thing that a program does: its command line, and its body. `Own` is what `flags` give, under their names in camel case. */
export interface ProgramCommand<Own extends object = object> extends CommandLine {
  /**
   * Runs until it has done its work or is asked to end; what it throws is printed, and the exit code is 1, or 2 for
   * `ERR_INVALID_OPTION`. Once asked it has a second, then the network is closed, so that what still waits for it rejects with `ERR_CLOSED`;
   * that, or an `AbortError`, is not a failure then.
   */
  main(run: Run<Own>): Promise<void>
}

/** A program with one command line, or one for each of its roles. */
export type Program<Own extends object = object> =
  | ProgramCommand<Own>
  | { readonly name: string; readonly description: string; readonly commands: readonly ProgramCommand[] }

/** What a program's body is given. */
export interface Run<Own extends object = object> {
  readonly options: ConnectionOptions & Own
  /** Aborts when the program is asked to end: SIGINT, SIGTERM, SIGHUP, or nobody reads its output. */
  readonly signal: AbortSignal
  readonly output: Output
  /** To stderr, as `-q` and `-v` ask for it. */
  readonly logger: Logger
  /**
   * Starts a node as the flags ask for it, serves its metrics, and tells of it with the event `started`. It is closed when the body has
   * ended. `MOSAIK_DATA_DIR` is its `dataDir`. `overrides` win over the flags, and its `networkId` over `--network-id`. Not for programs that are local. Rejects as `createNetwork` does, or when the address for metrics cannot be had.
   */
  connect(
    overrides?: NetworkOptions & { readonly networkId?: string },
  ): Promise<{ readonly network: Network; readonly metricsUrl: string | undefined }>
}

/**
 * Runs a program, from its arguments to its exit code: 0 when it has done its work or was asked to end, 1 when it failed, or was asked
 * twice by SIGINT or SIGTERM, 2 when its arguments cannot be used. Asked once it ends within 5 s. It resolves when the program has ended;
 * a signal after that does not change the exit code.
 */
export async function runProgram<Own extends object = object>(
  program: Program<Own>,
  argv: readonly string[] = process.argv.slice(2),
  env: EnvironmentVariables = process.env,
): Promise<void> {
  let parsed: Parsed<ProgramCommand<never>>
  try {
    parsed = parseProgram<ProgramCommand<never>>(program as Program<never>, argv, env, (command) => command.exitOverride())
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    process.exitCode = error.exitCode === 0 ? DONE : BAD_ARGUMENTS
    return
  }
  await runCommand(program.name, parsed, env['MOSAIK_DATA_DIR'] || false)
}

async function runCommand(name: string, { line, options }: Parsed<ProgramCommand<never>>, dataDir: string | false): Promise<void> {
  const shutdown = watchForShutdown()
  const { signal } = shutdown
  const [output, logger] = [createOutput(options, shutdown.write), createLog(options)]
  const emit: Output['event'] = line.json === 'values' ? () => {} : output.event
  const connections: Connection[] = []
  let leaveBy: number | undefined
  signal.addEventListener('abort', () => {
    leaveBy = performance.now() + LEAVE_TIMEOUT_MS
    emit('leaving', { reason: shutdown.reason })
    if (shutdown.reason === 'output-stalled') logger.warn('stopping: too much unread output')
  })

  const connect: Run['connect'] = async ({ networkId = options.networkId, ...overrides } = {}) => {
    const connection = await openConnection({ ...roleLabel(name, line), ...options, networkId }, logger, signal, { dataDir, ...overrides })
    connections.push(connection)
    emit('started', { program: name, role: line.name, ...startedFields(connection) })
    return connection
  }
  const ended = exitCodeOf(name, emit, signal, () => line.main({ options: options as never, signal, output, logger, connect }))
  await untilEndedOrLate(ended, signal)
  const left = leaveBy === undefined ? LEAVE_TIMEOUT_MS : Math.max(0, leaveBy - performance.now())
  await Promise.all(connections.map((connection) => connection.close(left)))
  const code = await within(MAIN_GRACE_AFTER_CLOSE_MS, ended, () => {
    process.stderr.write(`${name}: it did not end in time\n`)
    process.exit(FAILED)
  })
  shutdown.finish(code)
}

/** The library names a node after its program, which does not tell roles apart. */
function roleLabel(program: string, { name }: CommandLine): Pick<ConnectionOptions, 'nodeLabel'> {
  return name === program ? {} : { nodeLabel: `${name}@${systemHostName().split('.', 1)[0]}` }
}

function startedFields({ network, metricsUrl }: Connection): EventFields {
  const { id, addresses } = network.local
  return { network: network.id, peer: id, addresses, ...(metricsUrl !== undefined && { metrics: metricsUrl }) }
}

/** Exit code of the body, which is told of when it fails. */
async function exitCodeOf(name: string, emit: Output['event'], signal: AbortSignal, main: () => Promise<void>): Promise<number> {
  try {
    await main()
    return DONE
  } catch (error) {
    if (signal.aborted && isShutdownError(error)) return DONE
    const message = error instanceof Error ? error.message : String(error)
    process.stderr.write(`${name}: ${printableLines(message)}\n`)
    emit('failed', { message, ...(error instanceof MosaikError && { code: error.code }) })
    return MosaikError.is(error, 'ERR_INVALID_OPTION') ? BAD_ARGUMENTS : FAILED
  }
}

function isShutdownError(error: unknown): boolean {
  return MosaikError.is(error, 'ERR_CLOSED') || (error instanceof Error && error.name === 'AbortError')
}

/** Resolves when the body has ended, at the latest a second after it was asked to. */
function untilEndedOrLate(ended: Promise<number>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    let timer: NodeJS.Timeout | undefined
    const startTimer = (): void => void (timer = setTimeout(resolve, MAIN_GRACE_MS))
    signal.addEventListener('abort', startTimer)
    void ended.then(() => {
      clearTimeout(timer)
      signal.removeEventListener('abort', startTimer)
      resolve()
    })
  })
}

function within(ms: number, ended: Promise<number>, late: () => void): Promise<number> {
  const timer = setTimeout(late, ms)
  return ended.finally(() => clearTimeout(timer))
}
