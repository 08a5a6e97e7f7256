import { systemHostName } from '@mosaik/core/internal'
import { type Logger, MosaikError, type Network, type NetworkOptions } from '@mosaik/node'
import { CommanderError } from 'commander'
import { type Connection, openConnection } from './connection.ts'
import type { EnvironmentVariables } from './environment.ts'
import type { ConnectionOptions, ParsedConnection } from './flags.ts'
import { createLog } from './log.ts'
import { createOutput, type EventFields, type Output } from './output.ts'
import { type CommandLine, type Parsed, parseProgram } from './parse.ts'
import { printableLines } from './printable.ts'
import { type Shutdown, watchForShutdown } from './shutdown.ts'
import { FAILED, guardStdout } from './stdout.ts'

/**
 * Time limits during shutdown, ms:
 * - `MAIN_GRACE_MS`: for `main` to finish, counted from the request to stop. After that, the network is closed even if
 *   `main` is still running.
 * - `LEAVE_TIMEOUT_MS`: for leaving the network, also counted from the request to stop.
 * - `MAIN_GRACE_AFTER_CLOSE_MS`: extra time for `main` to finish after the network has closed.
 */
const MAIN_GRACE_MS = 1_000
const LEAVE_TIMEOUT_MS = 4_000
const MAIN_GRACE_AFTER_CLOSE_MS = 500

const DONE = 0
const BAD_ARGUMENTS = 2

/**
 * A program or one of its roles (subcommands): a command line and a `main` function. The type parameter `Own` describes
 * the parsed values of the command's own `flags`, with camel-case property names.
 */
export interface ProgramCommand<Own extends object = object> extends CommandLine {
  /**
   * Runs until the work is done or `signal` aborts. If it throws, the error is printed and the exit code is 1, or 2 for
   * `ERR_INVALID_OPTION`.
   *
   * After `signal` aborts, `main` has one second to finish. The network is then closed, so pending calls reject with
   * `ERR_CLOSED`. During shutdown, neither that error nor an `AbortError` counts as a failure.
   */
  main(run: Run<Own>): Promise<void>
  /** Returns the exit code for an error that `main` has thrown, or undefined for the default code. */
  exitCodeOf?(error: unknown): number | undefined
  /**
   * Whether the command writes a result and then ends, as an export does. A signal that stops it leaves that result
   * incomplete, so the exit code is 1.
   *
   * @internal
   */
  hasResult?(options: Own): boolean
}

/** A program with a single command line, or with one for each of its roles (subcommands). */
export type Program<Own extends object = object> =
  | ProgramCommand<Own>
  | { readonly name: string; readonly description: string; readonly commands: readonly ProgramCommand[] }

/** The context that a program's `main` receives. */
export interface Run<Own extends object = object> {
  readonly options: ParsedConnection & Own
  /** Aborts when the program is asked to stop: on SIGINT, SIGTERM or SIGHUP, or when its output cannot be written. */
  readonly signal: AbortSignal
  readonly output: Output
  /** A logger that writes to stderr, at the level set by `-q` and `-v`. */
  readonly logger: Logger
  /**
   * Starts a node, serves its metrics, and emits the event `started`. The node is closed when `main` has finished.
   *
   * The node's options come from the flags, and its `dataDir` from the variable `MOSAIK_DATA_DIR` or `MOSAIK_IN_MEMORY`.
   * `overrides` take precedence over the flags. For example, `overrides.networkId` replaces `--network-id`.
   *
   * A command that sets `isLocal` starts no node, and must not call this method.
   *
   * Rejects with the errors of `createNetwork`, or if the metrics address cannot be bound.
   */
  connect(
    overrides?: NetworkOptions & { readonly networkId?: string },
  ): Promise<{ readonly network: Network; readonly metricsUrl: string | undefined }>
}

/**
 * Parses the arguments, runs the program, and sets the exit code:
 *
 * - 0: the program finished, or stopped on request.
 * - 1: it failed, could not write all of its standard output, or received a second SIGINT or SIGTERM.
 * - 2: its arguments are invalid.
 *
 * After a request to stop, the program ends within 5 s. The promise resolves when the program has ended; later signals
 * do not change the exit code.
 */
export async function runProgram<Own extends object = object>(
  program: Program<Own>,
  argv: readonly string[] = process.argv.slice(2),
  env: EnvironmentVariables = process.env,
): Promise<void> {
  const outputEnded = guardStdout(program.name)
  let parsed: Parsed<ProgramCommand<never>>
  try {
    parsed = parseProgram<ProgramCommand<never>>(program as Program<never>, argv, env, (command) => command.exitOverride())
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    process.exitCode = error.exitCode === 0 ? DONE : BAD_ARGUMENTS
    return
  }
  await runCommand(program.name, parsed, watchForShutdown(outputEnded), { ...storageOf(env), isDeployed: parsed.isDeployed })
}

/** Without a directory, the variables are left to `createNetwork`, which refuses an empty one only for a replica that has not decided on its storage. */
function storageOf({ MOSAIK_DATA_DIR, MOSAIK_IN_MEMORY }: EnvironmentVariables): NetworkOptions {
  if (MOSAIK_DATA_DIR) return { dataDir: MOSAIK_DATA_DIR }
  return (MOSAIK_DATA_DIR ?? MOSAIK_IN_MEMORY) === undefined ? {} : { env: { MOSAIK_DATA_DIR, MOSAIK_IN_MEMORY } }
}

async function runCommand(
  name: string,
  { line, options }: Parsed<ProgramCommand<never>>,
  shutdown: Shutdown,
  ofEnvironment: NetworkOptions,
): Promise<void> {
  const { signal } = shutdown
  const [output, logger] = [createOutput(options, shutdown.write), createLog(options)]
  const emit: Output['event'] = line.json === 'values' ? () => {} : output.event
  const connections: Connection[] = []
  let leaveBy: number | undefined
  signal.addEventListener('abort', () => {
    leaveBy = performance.now() + LEAVE_TIMEOUT_MS
    emit('leaving', { reason: shutdown.reason })
    if (shutdown.reason === 'output-stalled')
      logger.error('stopping: over 16 MiB of stdout is waiting, because the program that reads it is too slow')
  })

  const connect: Run['connect'] = async ({ networkId = options.networkId, ...overrides } = {}) => {
    const connection = await openConnection({ ...roleLabel(name, line), ...options, networkId }, logger, signal, {
      ...ofEnvironment,
      ...overrides,
    })
    connections.push(connection)
    emit('started', { program: name, role: line.name, ...startedFields(connection) })
    return connection
  }
  const main = async (): Promise<void> => {
    try {
      await line.main({ options: options as never, signal, output, logger, connect })
    } catch (cause) {
      if (!signal.aborted || !isShutdownError(cause)) throw cause
      if (shutdown.reason?.startsWith('SIG') === true && line.hasResult?.(options as never) === true)
        throw new MosaikError('ERR_INTERRUPTED', `stopped by ${shutdown.reason} before the result was written`, { cause })
    }
  }
  const ended = exitCodeOf(name, line, emit, main)
  await untilEndedOrLate(ended, signal)
  const left = leaveBy === undefined ? LEAVE_TIMEOUT_MS : Math.max(0, leaveBy - performance.now())
  await Promise.all(connections.map((connection) => connection.close(left)))
  const code = await within(MAIN_GRACE_AFTER_CLOSE_MS, ended, () => {
    process.stderr.write(`${name}: did not stop in time after the request to stop; forcing an exit\n`)
    process.exit(FAILED)
  })
  shutdown.finish(code)
}

/**
 * Returns a default node label that includes the role (subcommand). The library's default label has only the program's
 * name, which is the same for all roles.
 */
function roleLabel(program: string, { name }: CommandLine): Pick<ConnectionOptions, 'nodeLabel'> {
  return name === program ? {} : { nodeLabel: `${name}@${systemHostName().split('.', 1)[0]}` }
}

function startedFields({ network, metricsUrl }: Connection): EventFields {
  const { id, addresses } = network.local
  return { network: network.id, peer: id, addresses, ...(metricsUrl !== undefined && { metrics: metricsUrl }) }
}

/** Runs `main` and returns the exit code. A failure is printed and emitted as the event `failed`. */
async function exitCodeOf(name: string, line: ProgramCommand<never>, emit: Output['event'], main: () => Promise<void>): Promise<number> {
  try {
    await main()
    return DONE
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error)
    process.stderr.write(`${name}: ${printableLines(message)}\n`)
    emit('failed', { message, ...(error instanceof MosaikError && { code: error.code }) })
    return line.exitCodeOf?.(error) ?? (MosaikError.is(error, 'ERR_INVALID_OPTION') ? BAD_ARGUMENTS : FAILED)
  }
}

function isShutdownError(error: unknown): boolean {
  return MosaikError.is(error, 'ERR_CLOSED') || (error instanceof Error && error.name === 'AbortError')
}

/** Resolves when `main` has finished, or one second after the request to stop, whichever is first. */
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
