import { type Duration, MosaikError, type PeerId } from '@mosaik/core'
import { check, layered, optionNames, type OptionNames } from '@mosaik/core/internal'
import { type Condition, conditionNames, type PeerRequirements, resolveCondition, resolveRules } from '@mosaik/discovery/internal'
import type { CallerOptions, FunctionCallOptions, FunctionDefaults, FunctionsOptions, FunctionTypes, HandlerOptions } from './types.ts'
import { MAX_TIMEOUT_MS } from './wire/protocol.ts'

const RULES = { require: true, requireTicket: true } as const
const TIMEOUT = { min: 1, max: MAX_TIMEOUT_MS, default: undefined }
const DEFAULT_CLOSE_MS = 4_000

export const FUNCTIONS_NAMES: OptionNames = optionNames<FunctionsOptions>('functions', { timeout: true })
export const HANDLER_NAMES: OptionNames = optionNames<HandlerOptions>('functions.serve', { ...RULES, concurrency: true })
export const CALLER_NAMES: OptionNames = optionNames<CallerOptions>('functions.caller', {
  ...RULES,
  timeout: true,
  onlineWhen: conditionNames,
  includeLocal: true,
  attempts: true,
  hedgeAfter: true,
})
export const CALL_NAMES: OptionNames = optionNames<FunctionCallOptions>('a call of a function', {
  signal: true,
  timeout: true,
  key: true,
  peer: true,
  metadata: true,
})
export const TYPES_NAMES: OptionNames = optionNames<FunctionTypes<unknown, unknown, unknown>>('the second argument of defineFunction', {
  input: true,
  output: true,
  error: true,
})
export const DEFINITION_NAMES: OptionNames = optionNames<FunctionDefaults>('the third argument of defineFunction', {
  ...RULES,
  version: true,
  idempotent: true,
  handler: HANDLER_NAMES,
  caller: CALLER_NAMES,
})

export interface HandlerSettings {
  readonly rules: PeerRequirements
  readonly concurrency: number
}

export interface CallerSettings {
  readonly rules: PeerRequirements
  readonly timeout: number | undefined
  readonly onlineWhen: Condition
  readonly includeLocal: boolean
  readonly attempts: number
  readonly hedgeAfter: number | undefined
}

/** The validated options of one call. */
export interface CallSettings {
  readonly signal: AbortSignal | undefined
  readonly timeout: number | undefined
  readonly key: string | undefined
  readonly peer: PeerId | undefined
  readonly metadata: Readonly<Record<string, string>> | undefined
}

export function handlerSettings(defaults: FunctionDefaults, options: HandlerOptions | undefined): HandlerSettings {
  const section = check.options('handler', defaults.handler)
  const given = check.options('options', options)
  return {
    rules: resolveRules(defaults, section, given),
    concurrency: check.integer('concurrency', layered<HandlerOptions>(section, given).concurrency, { min: 1, default: 1024 }),
  }
}

export function callerSettings(defaults: FunctionDefaults, options: CallerOptions | undefined): CallerSettings {
  const section = check.options('caller', defaults.caller)
  const given = check.options('options', options)
  const chosen = layered<CallerOptions>(section, given)
  const isIdempotent = check.boolean('idempotent', defaults.idempotent, { default: false })
  for (const name of ['attempts', 'hedgeAfter'] as const) {
    if (isIdempotent || chosen[name] === undefined) continue
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `${name} lets a call run twice; remove it, or define the function with idempotent: true if that does no harm`,
      { value: chosen[name] },
    )
  }
  return {
    rules: resolveRules(defaults, section, given),
    timeout: checkTimeout(chosen.timeout),
    onlineWhen: resolveCondition('onlineWhen', chosen.onlineWhen, 1),
    includeLocal: check.boolean('includeLocal', chosen.includeLocal, { default: true }),
    attempts: check.integer('attempts', chosen.attempts, { min: 1, max: 10, default: isIdempotent ? 3 : 1 }),
    hedgeAfter: check.duration('hedgeAfter', chosen.hedgeAfter, { max: MAX_TIMEOUT_MS, default: undefined }),
  }
}

export function checkKey(key: string): string {
  return check.text<string>('key', key, { min: 0, max: 1024 })
}

export function callSettings(options: FunctionCallOptions | undefined): CallSettings {
  const { signal, timeout, key, peer, metadata } = check.options('options', options)
  if (key !== undefined && peer !== undefined)
    throw new MosaikError('ERR_INVALID_OPTION', 'key and peer both choose the handler of a call; pass only one of them')
  return {
    signal: signal === undefined ? undefined : check.having('signal', signal, ['throwIfAborted', 'addEventListener']),
    timeout: checkTimeout(timeout),
    key: key === undefined ? undefined : checkKey(key),
    peer: peer === undefined ? undefined : check.peerId('peer', peer),
    metadata: metadata === undefined ? undefined : check.options('metadata', metadata),
  }
}

export function checkTimeout(timeout: Duration | undefined): number | undefined {
  return timeout === undefined ? undefined : check.duration('timeout', timeout, TIMEOUT)
}

/** Returns the time that `close` gives running calls, in ms. */
export function drainTimeout(options: { readonly timeout?: Duration } | undefined): number {
  return check.duration('timeout', options?.timeout, { max: MAX_TIMEOUT_MS, default: DEFAULT_CLOSE_MS })
}
