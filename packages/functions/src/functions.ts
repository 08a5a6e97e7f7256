import { type Duration, MosaikError } from '@mosaik/core'
import { check, createClosing, markLayerFactory, type OptionNames, warnUnknownOptions, withoutContext } from '@mosaik/core/internal'
import type { Discovery } from '@mosaik/discovery'
import {
  CALLER_NAMES, callerSettings, checkTimeout, DEFINITION_NAMES, drainTimeout, FUNCTIONS_NAMES, HANDLER_NAMES, handlerSettings, TYPES_NAMES,
} from './config.ts' // prettier-ignore
import { type FunctionParts, functionPartsOf } from './define.ts'
import { currentCall } from './driver/call-context.ts'
import { NodeCallers } from './driver/caller/callers.ts'
import { FunctionsContext } from './driver/context.ts'
import { NodeHandlers } from './driver/handler/handlers.ts'
import type { Implementation } from './driver/handler/run.ts'
import type { CallerOptions, FunctionDescription, FunctionHandler, Functions, FunctionsOptions, HandlerOptions } from './types.ts'
import { FUNCTIONS_PROTOCOL } from './wire/protocol.ts'

const DEFAULT_TIMEOUT_MS = 30_000

/**
 * Creates a node's functions on top of its discovery. Close them before the discovery. Throws `ERR_INVALID_OPTION`, or
 * `ERR_ALREADY_EXISTS` if the node already has functions.
 */
export function createFunctions(discovery: Discovery, options?: FunctionsOptions): Functions {
  return new NodeFunctions(discovery, options)
}
markLayerFactory(createFunctions, 'functions')

interface Sides {
  readonly context: FunctionsContext
  readonly handlers: NodeHandlers
  readonly callers: NodeCallers
  readonly following: AbortController
}

class NodeFunctions implements Functions {
  readonly #discovery: Discovery
  readonly #timeout: number
  readonly #closing = createClosing()
  /** Created at first use, so that a node without functions pays nothing for them. */
  #sides: Sides | undefined
  #isDraining = false
  #areHandlersClosed = false

  constructor(discovery: Discovery, options: FunctionsOptions | undefined) {
    this.#discovery = discovery
    this.#timeout = checkTimeout(check.options('options', options).timeout) ?? DEFAULT_TIMEOUT_MS
    warnUnknownOptions(discovery.endpoint.logger, FUNCTIONS_NAMES, options)
    discovery.endpoint.handle(FUNCTIONS_PROTOCOL, (stream) => this.#use().handlers.accept(stream))
  }

  get isUsed(): boolean {
    return this.#sides !== undefined
  }

  serve(definition: unknown, implementation: (input: never, call: never) => unknown, options?: HandlerOptions): FunctionHandler {
    if (this.#isDraining) throw closed('serve a function')
    const parts = this.#partsOf(definition, HANDLER_NAMES, options)
    const checked = check.callback('implementation', implementation ?? null) as Implementation
    const settings = handlerSettings(parts.defaults, options)
    return this.#use().handlers.serve(parts, checked, settings)
  }

  caller(definition: unknown, options?: CallerOptions): never {
    // An implementation that is finishing during `close` may still call other functions.
    if (this.#closing.hasBegun && (this.#areHandlersClosed || currentCall() === undefined)) throw closed('create a caller')
    const parts = this.#partsOf(definition, CALLER_NAMES, options)
    const settings = callerSettings(parts.defaults, options)
    return withoutContext(() => this.#use().callers.create(parts, settings)) as never // one class implements both overloads
  }

  describe(): readonly FunctionDescription[] {
    return this.#sides === undefined ? [] : [...this.#sides.handlers.describe(), ...this.#sides.callers.describe()]
  }

  drain(): Promise<void> | undefined {
    if (!this.#isDraining) this.#discovery.endpoint.unhandle(FUNCTIONS_PROTOCOL)
    this.#isDraining = true
    return this.#sides?.handlers.drain()
  }

  async close(options?: { timeout?: Duration }): Promise<void> {
    const timeout = drainTimeout(options)
    await this.#closing.run(() => this.#close(timeout))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(timeout: number): Promise<void> {
    const sides = this.#sides
    const drained = this.drain()
    if (sides !== undefined) await sides.handlers.close(timeout, drained)
    this.#areHandlersClosed = true
    if (sides === undefined) return
    sides.following.abort(closed('follow the catalog'))
    await sides.callers.close()
    sides.context.deadlines.close()
  }

  #use(): Sides {
    return (this.#sides ??= withoutContext(() => this.#start()))
  }

  #start(): Sides {
    const context = new FunctionsContext(this.#discovery)
    const handlers = new NodeHandlers(context, () => callers.roster.refresh())
    const callers: NodeCallers = new NodeCallers(context, this.#timeout, handlers)
    const following = new AbortController()
    callers.roster.follow(following.signal).catch((error: unknown) => {
      if (!MosaikError.is(error, 'ERR_CLOSED'))
        context.logger.error('could not follow changes of the catalog, so the functions of this node are being closed: %o', error)
      void this.close({ timeout: 0 }) // functions cannot work without discovery
    })
    return { context, handlers, callers, following }
  }

  #partsOf(definition: unknown, names: OptionNames, options: unknown): FunctionParts {
    const { logger } = this.#discovery.endpoint
    const parts = functionPartsOf(definition)
    warnUnknownOptions(logger, TYPES_NAMES, parts.types)
    warnUnknownOptions(logger, DEFINITION_NAMES, parts.defaults)
    warnUnknownOptions(logger, names, options)
    return parts
  }
}

function closed(what: string): MosaikError {
  return new MosaikError('ERR_CLOSED', `cannot ${what}: the functions of this node are closed`)
}
