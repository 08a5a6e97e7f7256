/**
 * One of three processes that report their spans through the OpenTelemetry SDK. `shop` calls `checkout`, which calls
 * `stock`. Each process prints every span as a line of JSON, and knows nothing of the recipe that the test preloads.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { context, propagation, trace } from '@opentelemetry/api'
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
import { CompositePropagator, ExportResultCode, W3CBaggagePropagator, W3CTraceContextPropagator } from '@opentelemetry/core'
import { SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace'
import type { SpanExporter } from '@opentelemetry/sdk-trace'
import { createNetwork, defineFunction, defineStreamingFunction, defineWorkQueue } from 'mosaik'

export interface PrintedSpan {
  readonly role: string
  readonly node: string
  readonly name: string
  readonly kind: number
  readonly traceId: string
  readonly spanId: string
  readonly parentId: string | undefined
  readonly peer: string | undefined
  readonly attributes: object
  readonly error: string | undefined
}

const CONCURRENT_ITEMS = 20
const Checkout = defineFunction<string>('checkout')
const Reserve = defineFunction<string>('reserve')
const Shelves = defineStreamingFunction<void, number>('shelves')
const News = defineStreamingFunction<void, string>('news')
const Refund = defineFunction<void, void, string>('refund')
const Parcels = defineWorkQueue<string>('parcels')

const [role = '', ...bootstrap] = process.argv.slice(2)
const network = await createNetwork('tracing', { listen: ['/ip4/127.0.0.1/tcp/0/tls'], bootstrap, logger: false })

const exporter: SpanExporter = {
  export(spans, done) {
    for (const span of spans) {
      const { name, kind, parentSpanContext, attributes, status } = span
      const { traceId, spanId } = span.spanContext()
      const ids = { traceId, spanId, parentId: parentSpanContext?.spanId, node: network.local.id, peer: attributes['mosaik.peer'] }
      console.log(JSON.stringify({ role, name, kind, ...ids, attributes, error: status.message }))
    }
    done({ code: ExportResultCode.SUCCESS })
  },
  shutdown: async () => {},
}
context.setGlobalContextManager(new AsyncLocalStorageContextManager())
propagation.setGlobalPropagator(new CompositePropagator({ propagators: [new W3CTraceContextPropagator(), new W3CBaggagePropagator()] }))
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }))
const tracer = trace.getTracer('application')

/** Creates a span of the application, as the instrumentation of a database client would. */
const mark = (name: string): void => tracer.startSpan(name).end()

function serveStock(): void {
  const { promise: allArrived, resolve } = Promise.withResolvers<void>()
  let arrived = 0
  network.functions.serve(Reserve, async (item) => {
    if (item === 'poison') throw new Error('the shelf broke')
    // The numbered items wait for each other, so their calls overlap in all three processes.
    if (item.startsWith('item-') && ++arrived === CONCURRENT_ITEMS) resolve()
    if (item.startsWith('item-')) await allArrived
    mark(`query ${item} for ${propagation.getActiveBaggage()?.getEntry('customer')?.value}`)
  })
  network.functions.serve(Refund, () => Promise.reject(Refund.error('too late')))
  network.functions.serve(News, async function* (_, { signal }) {
    yield 'open'
    await once(new EventTarget(), 'never', { signal })
  })
  network
    .database('shop')
    .writer(Parcels)
    .work(({ data }) => mark(`pack ${data}`))
  network.functions.serve(Shelves, async function* () {
    for (const shelf of [1, 2]) {
      yield shelf
      mark(`shelf ${shelf}`)
    }
  })
}

function serveCheckout(): void {
  const reserve = network.functions.caller(Reserve)
  network.functions.serve(Checkout, async (item, { signal }) => {
    await reserve.when.online()
    await reserve.call(item, { signal })
    mark(`mail ${item}`)
  })
}

async function shop(): Promise<void> {
  const checkout = network.functions.caller(Checkout)
  const buy = (item: string): Promise<void> => {
    const baggage = propagation.createBaggage({ customer: { value: `fan-of-${item}` } })
    return tracer.startActiveSpan(`buy ${item}`, {}, propagation.setBaggage(context.active(), baggage), async (span) => {
      const bought = checkout.call(item)
      mark(`log ${item}`) // the call's span must not be this one's parent
      await bought.catch(() => mark('apologize'))
      span.end()
    })
  }
  await buy('tea')
  await Promise.all(Array.from({ length: CONCURRENT_ITEMS }, (_, i) => buy(`item-${i}`)))
  await buy('poison')
  for await (const shelf of network.functions.caller(Shelves).call()) assert.ok(shelf > 0)
  for await (const news of network.functions.caller(News).call()) if (news === 'open') break
  await assert.rejects(network.functions.caller(Refund).call(), { code: 'ERR_APPLICATION' })
  const db = network.database('shop', { preference: 'observer' })
  const parcels = db.writer(Parcels)
  await tracer.startActiveSpan('ship', async (span) => {
    await parcels.result((await parcels.add('tea')).id)
    await parcels.result((await db.transaction((tx) => tx.in(parcels).add('cups'))).result)
    span.end()
  })
}

if (role === 'shop') await shop()
else {
  if (role === 'stock') serveStock()
  else serveCheckout()
  console.log(network.local.addresses[0])
  await process.stdin.toArray() // the test closes the input to stop this process
}
await network.close()
