import { defineFunction, defineStreamingFunction, type FunctionDef, MosaikError, type StreamingFunctionDef } from '@mosaik/node'
import { invalidOption } from '../errors.ts'
import type { FunctionState } from '../monitor/index.ts'
import { suggestNames } from '../terminal/suggestions.ts'
import { quoted } from '../terminal/text.ts'

/** Highest version that is tried for a function whose nodes do not report its version. */
const MAX_VERSION = 10_000

/** The user's description of a function. */
export interface WantedFunction {
  readonly name: string
  /** `none` stands for a definition without a version, and undefined for any. */
  readonly functionVersion?: number | 'none'
  /** Whether only a streaming function will do. Otherwise a plain function is preferred. */
  readonly streaming?: boolean
  /** Whether to accept a function that no node serves yet. */
  readonly wait?: boolean
}

export type FoundFunction = { readonly handlers: FunctionState['handlers'] } & (
  | { readonly isStreaming: false; readonly definition: FunctionDef<unknown, unknown, unknown> }
  | { readonly isStreaming: true; readonly definition: StreamingFunctionDef<unknown, unknown, unknown> }
)

interface Variant {
  readonly version: number | undefined
  readonly isStreaming: boolean
}

/**
 * Finds the wanted function among the served ones. It compares ids, so it also finds functions whose names the nodes do
 * not report. Throws `ERR_INVALID_OPTION` if several versions fit, and `ERR_NOT_FOUND` if none does.
 *
 * @param where the start of the error message, such as `no node serves a function`
 */
export function findFunction(wanted: WantedFunction, functions: readonly FunctionState[], where: string): FoundFunction {
  const { name, functionVersion, streaming = false } = wanted
  const served = new Map(functions.filter(({ handlers }) => handlers.length > 0).map((state) => [state.id, state]))
  const given = functionVersion === 'none' ? undefined : functionVersion
  const isAllReported = served.values().every(({ isStreaming }) => isStreaming !== undefined)
  const guessed = isAllReported || functionVersion !== undefined ? [] : Array.from({ length: MAX_VERSION + 1 }, (_, version) => version)
  const versions = new Set([undefined, given, ...functions.map(({ version }) => version).filter(isVersion), ...guessed])
  const variants = [...versions]
    .flatMap((version) => [false, true].map((isStreaming) => ({ version, isStreaming })))
    .flatMap((variant) => {
      const state = served.get(define(name, variant, undefined).definition.id)
      return state === undefined ? [] : { ...variant, state }
    })
  const fitting = variants.filter(
    ({ version, isStreaming }) => (functionVersion === undefined || version === given) && (isStreaming || !streaming),
  )
  const choices = new Set(fitting.map(({ version }) => version ?? 'none'))
  if (choices.size > 1)
    throw invalidOption(`there are several versions of ${quoted(name)}; choose one with --function-version: ${[...choices].join(', ')}`)
  const [found] = fitting
  if (found !== undefined) return define(name, found, found.state)
  if (wanted.wait === true) return define(name, { version: given, isStreaming: streaming }, undefined)
  const others = variants.map(({ version, isStreaming }) => `version ${version ?? 'none'}${isStreaming ? ' (streaming)' : ''}`)
  const names = served.values().flatMap((state) => (state.name === undefined ? [] : [state.name])).toArray() // prettier-ignore
  const hint = names.length === 0 && served.size > 0 ? '; the names of the served functions are not reported' : suggestNames(name, names)
  throw new MosaikError(
    'ERR_NOT_FOUND',
    others.length > 0 ? `${where} ${quoted(name)} in that form, only as ${others.join(', ')}` : `${where} ${quoted(name)}${hint}`,
  )
}

function isVersion(version: number | undefined): boolean {
  return version !== undefined && Number.isSafeInteger(version) && version >= 0
}

function define(name: string, { version, isStreaming }: Variant, state: FunctionState | undefined): FoundFunction {
  const defaults = { ...(version !== undefined && { version }), idempotent: state?.isIdempotent ?? false }
  const handlers = state?.handlers ?? []
  return isStreaming
    ? { handlers, isStreaming, definition: defineStreamingFunction(name, {}, defaults) }
    : { handlers, isStreaming, definition: defineFunction(name, {}, defaults) }
}
