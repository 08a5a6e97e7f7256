// Uses every declaration of functions. It is compiled against the packed package, and never run.
import { createFunctions } from '@mosaik/functions'
import { cbor, createNetwork, currentCall, defineFunction, defineStreamingFunction, FunctionCloseReasons, networkOn } from '@mosaik/node'
import type {
  ApplicationError, CallContext, CallerBase, CallerOptions, CallError, CallTrace, CloseReason, FunctionBase, FunctionCaller,
  FunctionCallOptions, FunctionDef, FunctionDefaults, FunctionHandler, FunctionId, Functions, FunctionsOptions, FunctionTypes,
  HandlerOptions, MosaikError, PeerId, PeerRules, PeerView, StreamingCaller, StreamingFunctionDef, TicketValidator, UniqueId, Watch,
} from '@mosaik/node' // prettier-ignore
import { simWorld } from '@mosaik/node/testing'

declare const validator: TicketValidator
declare const peer: PeerId
declare const signal: AbortSignal

const rules: PeerRules = { require: (view) => view.hasTag('a') && view.rtt !== undefined, requireTicket: [validator] }
const handlerOptions: HandlerOptions = { ...rules, concurrency: 4 }
const callerOptions: CallerOptions = {
  ...rules,
  timeout: '1s',
  onlineWhen: { minimumOf: 2 },
  includeLocal: false,
  attempts: 2,
  hedgeAfter: 5,
}
const defaults: FunctionDefaults = {
  requireTicket: validator,
  version: 1,
  idempotent: true,
  handler: handlerOptions,
  caller: callerOptions,
}
const types: FunctionTypes<string, number, 'unknown'> = { input: cbor(), output: cbor(), error: cbor() }
const callOptions: FunctionCallOptions = { timeout: 5, key: 'k', peer, metadata: { a: 'b' }, signal }
const options: FunctionsOptions = { timeout: '5s' }

const Quote = defineFunction('quote', types, defaults) satisfies FunctionDef<string, number, 'unknown'> & FunctionBase<'unknown'>
const Search = defineStreamingFunction<string, string>('search') satisfies StreamingFunctionDef<string, string>
const Ping = defineFunction('ping')

await using network = await createNetwork('app', { functions: options })
await networkOn(network.discovery.endpoint, { functions: options })
await simWorld({ seed: 1 }).node('app', { functions: options })
await using functions: Functions = createFunctions(network.discovery, options)

await using handler: FunctionHandler = network.functions.serve(
  Quote,
  (symbol, call) => {
    call satisfies { caller: PeerView; metadata: Readonly<Record<string, string>>; signal: AbortSignal; remaining: number }
    return symbol === '' ? Promise.reject(Quote.error('unknown')) : symbol.length
  },
  handlerOptions,
)
functions.serve(Search, async function* (word) {
  yield word
})
functions.serve(Ping, () => {})
// @ts-expect-error -- the result has the wrong type
functions.serve(Quote, () => 'text')
// @ts-expect-error -- a streaming function needs an async iterable
functions.serve(Search, () => 'text')
// @ts-expect-error -- the function has no such error
void Quote.error('other')

await using quote = functions.caller(Quote, callerOptions) satisfies FunctionCaller<string, number> & CallerBase
await using search = functions.caller(Search) satisfies StreamingCaller<string, string>
try {
  await functions.caller(Ping).call()
  await (quote.call('ETH', callOptions) satisfies Promise<number>)
  await (quote.callAll('ETH', { timeout: 5, signal }) satisfies Promise<ReadonlyMap<PeerId, PromiseSettledResult<number>>>)
  for await (const line of search.call('ETH', callOptions)) line satisfies string
  // @ts-expect-error -- the input has the wrong type
  await quote.call(1)
  // @ts-expect-error -- callAll takes no key
  await quote.callAll('ETH', { key: 'k' })
} catch (error) {
  if (Quote.isError(error))
    error satisfies ApplicationError<'unknown'> & CallError & MosaikError & { code: 'ERR_APPLICATION'; value: 'unknown'; peer?: PeerId }
}

await Promise.all([
  quote.when.online({ signal }),
  quote.when.offline(),
  quote.when.available({ tags: 'a', signal }),
  quote.when.unavailable(),
])
await Promise.all([quote.close(), handler.close({ timeout: '1s' }), functions.close({ timeout: 0 })])

export const facts = {
  ids: [Quote.id, handler.id, quote.id] satisfies (FunctionId & UniqueId)[],
  name: Quote.name satisfies string,
  stats: handler.stats satisfies { served: number; failed: number; refused: number; inflight: number },
  owner: quote.ownerOf('tea') satisfies string | undefined,
  handlers: quote.handlers satisfies Watch<readonly PeerView[]>,
  isOnline: search.isOnline satisfies boolean,
  call: currentCall() satisfies CallContext | undefined,
  served: network.discovery.me.functions satisfies ReadonlySet<FunctionId> | undefined,
  reasons: FunctionCloseReasons satisfies Record<'NotAllowed' | 'FunctionNotFound' | 'HandlerFailure' | 'NoCapacity', CloseReason>,
  onStart: (trace: CallTrace): unknown => [trace.name, trace.peer, trace.error, (trace.metadata['traceparent'] = 'x')],
}
