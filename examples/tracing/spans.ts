import { subscribe, tracingChannel } from 'node:diagnostics_channel'
import { context, propagation, ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import type { Attributes, ContextManagementToken, Span } from '@opentelemetry/api'
import type { CallError, CallTrace, JobTrace } from 'mosaik'

const tracer = trace.getTracer('mosaik')

function createSpans<T extends CallTrace>(channel: string, kind: SpanKind, describe: (work: T) => [string, Attributes]): void {
  const open = new WeakMap<T, { span: Span; token: ContextManagementToken }>()

  tracingChannel<T, T>(channel).subscribe({
    start(work) {
      const parent = kind === SpanKind.CLIENT ? context.active() : propagation.extract(ROOT_CONTEXT, work.metadata)
      const [name, attributes] = describe(work)
      const span = tracer.startSpan(name, { kind, attributes }, parent)
      const active = trace.setSpan(parent, span)
      if (kind === SpanKind.CLIENT) propagation.inject(active, work.metadata)
      open.set(work, { span, token: context.attach(active) })
    },
    // The synchronous part has returned. Its continuations keep the span as their context.
    end: (work) => open.get(work)?.token.dispose(),
    error(work) {
      const { code, name, message, peer } = Object(work.error) as Partial<CallError>
      // A function's declared error is a result. On a handler, one with a peer has escaped from a further call.
      if (code === 'ERR_APPLICATION' && (kind === SpanKind.CLIENT || (kind === SpanKind.SERVER && !peer))) return
      const span = open.get(work)?.span
      span?.setAttribute('error.type', typeof code === 'string' ? code : (name ?? '_OTHER'))
      span?.setStatus({ code: SpanStatusCode.ERROR, message: message ?? '' })
    },
    asyncStart: (work) => open.get(work)?.span.setAttributes({ 'mosaik.peer': work.peer }),
    asyncEnd: (work) => open.get(work)?.span.end(),
  })
}

const rpc = ({ name }: CallTrace): [string, Attributes] => [name, { 'rpc.system.name': 'mosaik', 'rpc.method': name }]
createSpans('mosaik.functions.call', SpanKind.CLIENT, rpc)
createSpans('mosaik.functions.serve', SpanKind.SERVER, rpc)

// Each attempt of a job becomes a child of the span in which the job was added.
subscribe('mosaik.jobs.add', (job) => propagation.inject(context.active(), (job as JobTrace).metadata))
createSpans<JobTrace>('mosaik.jobs.run', SpanKind.CONSUMER, ({ name, id, attempt }) => [
  `process ${name}`,
  {
    'messaging.system': 'mosaik',
    'messaging.operation.name': 'process',
    'messaging.operation.type': 'process',
    'messaging.destination.name': name,
    'messaging.message.id': id,
    'mosaik.attempt': attempt,
  },
])
