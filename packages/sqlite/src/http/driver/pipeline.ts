/** Runs the requests of one body on their stream. */
import { splitStatements } from '../../logic/sql-text.ts'
import { RESULT_CODES, SqlError } from '../../sql/logic/errors.ts'
import type { CellResultSet } from '../../sql/logic/result-sets.ts'
import { ProtocolError } from '../logic/errors.ts'
import type { Share } from '../logic/room.ts'
import { type BodyKind, type GivenStep, MAX_STEPS, type SqlSource, type StreamRequest } from '../wire/requests.ts'
import { batchJson, cursorJson, executeJson, failedJson, okJson, ResultEncoder, type StepJson } from '../wire/responses.ts'
import { runBatch } from './batch.ts'
import { describeStatement } from './describe.ts'
import { notStored, type SqlStream } from './stream.ts'

/** Returns the JSON of each request's result. A request that fails does not stop the later ones. */
export async function runRequests(stream: SqlStream, requests: readonly StreamRequest[], kind: BodyKind, share: Share): Promise<string[]> {
  const encoder = new ResultEncoder(kind, share)
  stream.hasBeginFailed = false
  const results: string[] = []
  for (const request of requests)
    results.push(await runRequest(stream, request, encoder, kind).catch((error: Error) => failedJson(encoder.error(error))))
  return results
}

async function runRequest(stream: SqlStream, request: StreamRequest, encoder: ResultEncoder, kind: BodyKind): Promise<string> {
  if (stream.isClosed && request.type !== 'close') throw new ProtocolError('STREAM_CLOSED', 'the stream is closed; send close last')
  switch (request.type) {
    case 'execute':
      return executeJson((await encodedBatch(stream, request.steps, encoder))[0] as NonNullable<StepJson>)
    case 'batch':
      return (kind === 'cursor' ? cursorJson : batchJson)(await encodedBatch(stream, request.steps, encoder))
    case 'describe':
      return okJson('describe', `"result":${encoder.counted(await describeStatement(stream, textOf(stream, request.source)))}`)
    case 'get_autocommit':
      return okJson('get_autocommit', `"is_autocommit":${stream.isAutocommit}`)
    case 'sequence':
      await runSequence(stream, textOf(stream, request.source))
      break
    case 'store_sql':
      stream.store(request.id, request.sql)
      break
    case 'close_sql':
      stream.texts.delete(request.id)
      break
    case 'close':
      stream.close()
  }
  return okJson(request.type)
}

function textOf(stream: SqlStream, source: SqlSource): string {
  const text = typeof source === 'string' ? source : stream.texts.get(source)
  if (text !== undefined) return text
  stream.checkUsable()
  throw notStored(source)
}

async function encodedBatch(stream: SqlStream, steps: readonly GivenStep[], encoder: ResultEncoder): Promise<StepJson[]> {
  const encoded = steps.map((): StepJson => undefined)
  await runBatch(stream, steps, (i, outcome) => {
    encoded[i] = Error.isError(outcome) ? encoder.error(outcome) : encoder.result(outcome as CellResultSet, steps[i]?.wantsRows === true)
  })
  return encoded
}

/** A sequence is a batch whose steps each need the one before. */
async function runSequence(stream: SqlStream, script: string): Promise<void> {
  stream.checkSize(script)
  const texts = splitStatements(script)
  if (texts.length > MAX_STEPS)
    stream.fail(
      new SqlError(RESULT_CODES.TOOBIG, `the sequence has ${texts.length} statements, and the limit is ${MAX_STEPS}; split it`),
      texts,
    )
  const steps = texts.map((source, i): GivenStep => ({
    source,
    args: [],
    wantsRows: false,
    condition: i === 0 ? undefined : { type: 'ok', step: i - 1 },
  }))
  let failure: Error | undefined
  await runBatch(stream, steps, (_, outcome) => {
    if (Error.isError(outcome)) failure = outcome
  })
  if (failure !== undefined) throw failure
}
