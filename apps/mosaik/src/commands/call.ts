import { fstatSync } from 'node:fs'
import { Argument, InvalidArgumentError, Option, type ProgramCommand, type Run, wholeNumber } from '@mosaik/cli'
import { encodingFlag } from '@mosaik/cli/internal'
import { check } from '@mosaik/core/internal'
import { type Duration, MosaikError, type Network, type PeerId } from '@mosaik/node'
import { connectToNetwork } from '../connect.ts'
import { type InputFlags, inputText } from '../data/files/input.ts'
import { findFunction, type FoundFunction, type WantedFunction } from '../data/functions.ts'
import { jsonText, toJson, valueOf } from '../data/values.ts'
import type { NodeState } from '../monitor/index.ts'
import { createScreen, outputDrained } from '../terminal/screen.ts'
import { sanitize } from '../terminal/text.ts'
import { type CallFailure, FailedCall, failureOf, failureOfAll, notSent } from './call-outcome.ts'
import { nameIn, nodeCalled } from './tables.ts'

interface CallFlags extends WantedFunction, InputFlags {
  readonly input: string | undefined
  readonly key?: string
  readonly node?: string
  readonly all?: boolean
  /** Deadline of the call, ms. */
  readonly timeout?: number
}

/** Time without a result after which the command says that it is still waiting, ms. */
const PATIENCE_MS = 3_000
const MAX_TIMEOUT_MS = 24 * 3_600_000

export const call: ProgramCommand<CallFlags> = {
  name: 'call',
  description:
    'Calls a function and prints each result as one line of JSON. If the call fails, the exit code says whether it ran: 2 or 3 no, 4 yes, 1 maybe.',
  json: 'values',
  operands: [
    new Argument('<name>', 'name of the function, as `mosaik ls functions` shows it'),
    new Argument('[input]', 'input, as JSON or plain text; - reads it from standard input'),
  ],
  flags: [
    new Option('--key <text>', 'call the handler that this key belongs to').conflicts(['node', 'all']),
    new Option('--node <name>', 'call the handler on this node: its name, or the end of its peer id').conflicts('all'),
    new Option('--all', 'call every handler, and print the outcome of each'),
    new Option('--timeout <time>', 'deadline, like 500ms, 10s or 5m; by default 30s, and none for a streaming function').argParser(
      timeoutFlag,
    ),
    new Option('--wait', 'wait until the deadline if no node serves this function yet').conflicts(['node', 'all']),
    new Option('--function-version <number>', "version of the function's definition, or none, if there are several").argParser(versionFlag),
    new Option('--streaming', 'call the streaming function, if a plain one has the same name'),
    encodingFlag('the standard input'),
  ],
  exitCodeOf: (error) => (error instanceof FailedCall ? error.exitCode : undefined),
  async main(run) {
    using resources = new DisposableStack()
    const plan = await prepare(run, resources).catch((error: unknown) => {
      throw MosaikError.is(error, 'ERR_INVALID_OPTION') ? error : new FailedCall(notSent(error, run.signal))
    })
    const failure = await (run.options.all === true ? callAll(run, plan) : callOne(run, plan))
    if (failure !== undefined) throw new FailedCall(failure)
  },
}

/** Everything that a call needs besides its flags. */
interface CallPlan {
  readonly network: Network
  readonly nodes: readonly NodeState[]
  readonly target: FoundFunction
  readonly input: unknown
  /** The node that `--node` names. */
  readonly peer: PeerId | undefined
}

async function prepare(run: Run<CallFlags>, resources: DisposableStack): Promise<CallPlan> {
  const { options, signal } = run
  check.text('--key', options.key ?? '', { min: 0, max: 1024 })
  const input = await inputOf(run)
  const { network, monitor } = resources.use(await connectToNetwork(run, 'acting'))
  const overview = await monitor.refresh({ signal, only: ({ functions }) => functions.size > 0 })
  const { nodes } = overview
  const peer = options.node === undefined ? undefined : nodeCalled(options.node, overview)
  const functions = overview.functions.filter(({ handlers }) => peer === undefined || handlers.some(({ peerId }) => peerId === peer))
  const isGone = nodes.some(({ peerId, status }) => peerId === peer && status === 'unreachable')
  if (peer !== undefined && isGone) throw new MosaikError('ERR_UNREACHABLE', `${nameIn(nodes, peer)} is unreachable`)
  const where = peer === undefined ? 'no reachable node serves a function' : `${nameIn(nodes, peer)} does not serve a function`
  return { network, nodes, target: findFunction(options, functions, where), input, peer }
}

async function callOne(run: Run<CallFlags>, plan: CallPlan): Promise<CallFailure | undefined> {
  const screen = createScreen(run.output, run.options)
  const failure = await callHandler(run, plan, (result) => {
    run.output.value(toJson(result))
    if (result !== undefined) screen.line(jsonText(result))
  })
  // A streaming call may be endless, so stopping it after a result is a normal end, as it is for `mosaik sub`.
  return failure?.code === 'ERR_INTERRUPTED' && failure.ran === 'yes' ? undefined : failure
}

async function callAll(run: Run<CallFlags>, plan: CallPlan): Promise<CallFailure | undefined> {
  const { output, options } = run
  const screen = createScreen(output, options)
  const outcomes = await Promise.all(
    plan.target.handlers.map(async ({ peerId, name }) => {
      const failure = await callHandler(run, { ...plan, peer: peerId }, (result) => {
        output.value({ peerId, name, ran: 'yes', result: toJson(result) })
        screen.line(sanitize(`${name}: ${result === undefined ? 'done' : jsonText(result)}`))
      })
      if (failure === undefined || (failure.code === 'ERR_INTERRUPTED' && failure.ran === 'yes')) return []
      const { ran, ...error } = failure
      output.value({ peerId, name, ran, error })
      screen.line(screen.paint('red', sanitize(`${name}: ${error.message} (ran: ${ran})`)))
      return [failure]
    }),
  )
  const failures = outcomes.flat()
  return failures.length === 0 ? undefined : failureOfAll(failures, outcomes.length)
}

/** Makes one call and passes each result to `print`. Returns the failure, if there is one. */
async function callHandler(
  { options: { name, key, timeout }, signal, logger }: Run<CallFlags>,
  { network, nodes, target, input, peer }: CallPlan,
  print: (result: unknown) => void,
): Promise<CallFailure | undefined> {
  const options = {
    signal,
    ...(key !== undefined && { key }),
    ...(peer !== undefined && { peer }),
    ...(timeout !== undefined && { timeout }),
  }
  const stopWarning = network.discovery.endpoint.clock.after(PATIENCE_MS, () =>
    logger.warn('no result from %s yet; still waiting', peer === undefined ? sanitize(name) : nameIn(nodes, peer)),
  )
  let hasResults = false
  try {
    const results = target.isStreaming
      ? network.functions.caller(target.definition).call(input, options)
      : [await network.functions.caller(target.definition).call(input, options)]
    for await (const result of results) {
      stopWarning()
      hasResults = true
      print(result)
      if (target.isStreaming) await outputDrained(signal)
    }
    return undefined
  } catch (error) {
    return failureOf(error, { name, nodes, signal, hasResults })
  } finally {
    stopWarning()
  }
}

/** Returns the call's input. Throws `ERR_INVALID_OPTION` if it cannot be read. */
async function inputOf({ options, output, signal, logger }: Run<CallFlags>): Promise<unknown> {
  if (options.input === undefined) {
    const stdin = fstatSync(0)
    if (stdin.isFIFO() || stdin.isFile()) logger.warn('calling without an input; to read it from standard input, pass - as the input')
    return undefined
  }
  if (options.input === '-' && process.stdin.isTTY) createScreen(output, options).note('type the input; Ctrl+D ends it')
  try {
    if (options.input !== '-') return valueOf(options.input)
    const text = await inputText({ signal, logger, options })
    if (text === '') throw new Error('the standard input is empty; leave out the - to call without an input')
    return valueOf(text.replace(/\r?\n$/, ''))
  } catch (cause) {
    signal.throwIfAborted()
    throw new MosaikError('ERR_INVALID_OPTION', `the input is invalid: ${(cause as Error).message}`, { cause })
  }
}

function timeoutFlag(text: string): number {
  try {
    return check.duration('timeout', text as Duration, { min: 1, max: MAX_TIMEOUT_MS })
  } catch {
    throw new InvalidArgumentError('Pass a time of at most 24 hours with its unit, like 500ms, 10s or 5m.')
  }
}

function versionFlag(text: string): number | 'none' {
  return text === 'none' ? text : wholeNumber(0)(text)
}
