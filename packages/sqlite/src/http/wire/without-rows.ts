/** Shrinks a response that another node has written, if this node has no room for it. */
import { errorFields } from '../logic/errors.ts'
import type { BodyKind } from './requests.ts'
import { noRoom, ROW_START } from './responses.ts'

interface Result {
  readonly rows?: readonly unknown[]
  readonly step_results?: (Result | null)[]
  readonly step_errors?: unknown[]
}

const hasRows = (result?: Result | null): boolean => (result?.rows?.length ?? 0) > 0
const isRow = (line = ''): boolean => line.startsWith(ROW_START)

/** Returns the body with `RESPONSE_TOO_LARGE` in place of each result that has rows. */
export const withoutRows = (kind: BodyKind, body: string): string => (kind === 'cursor' ? shrunkCursor : shrunkPipeline)(body)

/** The line before a step's rows is its begin, and the line after them its end. */
function shrunkCursor(body: string): string {
  const error = errorFields(noRoom())
  const lines = body.split('\n').flatMap((line, i, all) => {
    if (isRow(line) || isRow(all[i - 1])) return []
    return isRow(all[i + 1]) ? [JSON.stringify({ type: 'step_error', step: (JSON.parse(line) as { step: number }).step, error })] : [line]
  })
  return lines.join('\n')
}

function shrunkPipeline(body: string): string {
  const error = errorFields(noRoom())
  const reply = JSON.parse(body) as { results: { response?: { result?: Result } }[] }
  const results = reply.results.map((one) => {
    const result = one.response?.result
    const { step_results: steps = [], step_errors: errors = [] } = result ?? {}
    for (const [i, step] of steps.entries()) if (hasRows(step)) [steps[i], errors[i]] = [null, error]
    return hasRows(result) ? { type: 'error', error } : one
  })
  return JSON.stringify({ ...reply, results })
}
