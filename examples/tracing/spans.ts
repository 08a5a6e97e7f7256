import { subscribe, tracingChannel } from 'node:diagnostics_channel'
import { context, propagation, ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import type { Attributes, ContextManagementToken, Span } from '@opentelemetry/api'
import type { CallError, CallTrace, CollectionTrace, JobTrace } from 'mosaik'
import type { SqlStatementTrace, SqlTransactionTrace } from 'mosaik/sqlite'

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

const databaseSpans = new WeakMap<object, Span>()

/** These spans have no key, no argument and no result. They also lack the message of an error, which may quote those. */
function createDatabaseSpans<T extends { error?: unknown; transaction?: object | undefined }>(
  channel: string,
  describe: (call: T) => [string, Attributes],
): void {
  tracingChannel<T, T>(channel).subscribe({
    start(call) {
      const transaction = call.transaction && databaseSpans.get(call.transaction)
      const parent = transaction === undefined ? context.active() : trace.setSpan(context.active(), transaction)
      const [name, attributes] = describe(call)
      databaseSpans.set(call, tracer.startSpan(name, { kind: SpanKind.CLIENT, attributes }, parent))
    },
    end() {},
    error(call) {
      const { code, name } = Object(call.error) as Partial<CallError>
      const span = databaseSpans.get(call)
      span?.setAttribute('error.type', typeof code === 'string' ? code : (name ?? '_OTHER'))
      span?.setStatus({ code: SpanStatusCode.ERROR })
    },
    asyncStart() {},
    asyncEnd: (call) => databaseSpans.get(call)?.end(),
  })
}

// The stores of sessions, rate limits and caches are collections.
createDatabaseSpans<CollectionTrace>('mosaik.collections.call', ({ name, operation }) => [
  `${operation} ${name}`,
  { 'db.system.name': 'mosaik', 'db.operation.name': operation, 'db.collection.name': name },
])

/** Matches a quoted name, which it captures, or else a comment, a text or a number. */
const SQL_TOKEN = /("[^"]*"|`[^`]*`|\[[^\]]*\])|--[^\n]*|\/\*[^]*?(?:\*\/|$)|(?:'[^']*'?)+|(?<![\w?$:@])\.?\d[\w.]*/g

/** Replaces each literal and comment with `?`, because they may contain personal data. */
function masked(statement: string): string {
  return statement.replaceAll(SQL_TOKEN, (_, name: string | undefined) => name ?? '?')
}

createDatabaseSpans<SqlTransactionTrace>('mosaik.sql.transaction', () => ['TRANSACTION', { 'db.system.name': 'sqlite' }])
createDatabaseSpans<SqlStatementTrace>('mosaik.sql.statement', ({ statements }) => {
  const operation = statements.length === 1 ? (/^\w+/.exec(statements[0] ?? '')?.[0].toUpperCase() ?? 'SQL') : 'BATCH'
  return [operation, { 'db.system.name': 'sqlite', 'db.operation.name': operation, 'db.query.text': statements.map(masked).join('; ') }]
})
