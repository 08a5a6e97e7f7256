/** Writes the JSON of responses. Each result becomes text as soon as its statement has run, so that its size is known. */
import type { CellResultSet } from '../../sql/logic/result-sets.ts'
import { realOf, type ResultCell } from '../../sql/wire/messages.ts'
import { errorFields, ProtocolError } from '../logic/errors.ts'
import type { Share } from '../logic/room.ts'
import type { BodyKind } from './requests.ts'

const MAX_RESULTS_BYTES = 16 * 2 ** 20
/** The start of a cursor's line with a row. */
export const ROW_START = '{"type":"row","row":'
/** Bytes around a row. */
const ROW_FRAME = { pipeline: ','.length, cursor: `${ROW_START}}\n`.length }
/** Characters of a message in a response that has reached its limit. */
const SHORT_MESSAGE = 100

export interface Reply {
  readonly status: number
  readonly body: string | Uint8Array
}

/** The JSON of a result's parts. `counts` has two fields without their braces. */
interface ResultParts {
  readonly cols: string
  readonly rows: readonly string[]
  readonly counts: string
}

/** What a step has given. It is undefined if the step was skipped. */
export type StepJson = ResultParts | { readonly error: string } | undefined

export const tooLarge = (limit: string): ProtocolError =>
  new ProtocolError('RESPONSE_TOO_LARGE', `the statement has run, but the results exceed ${limit}; read fewer rows at a time`)

export const noRoom = (): ProtocolError =>
  new ProtocolError(
    'RESPONSE_TOO_LARGE',
    'the statement has run, but its node has 128 MiB of requests and responses under way; read fewer rows at a time, or read them later',
  )

export const columnsJson = (names: readonly string[], types: readonly string[]): string =>
  JSON.stringify(names.map((name, i) => ({ name, decltype: types[i] === '' ? null : types[i] })))

/** Go's client reads a blob with padding as NULL. */
function cellJson(cell: ResultCell): string {
  if (cell === null) return '{"type":"null"}'
  if (typeof cell === 'string') return `{"type":"text","value":${JSON.stringify(cell)}}`
  if (typeof cell === 'bigint' || Number.isInteger(cell)) return `{"type":"integer","value":"${cell as number}"}`
  if (cell instanceof Uint8Array) return `{"type":"blob","base64":"${cell.toBase64({ omitPadding: true })}"}`
  return `{"type":"float","value":${JSON.stringify(typeof cell === 'number' ? cell : realOf(cell))}}`
}

const lengthOf = (cell: ResultCell): number => (typeof cell === 'string' || cell instanceof Uint8Array ? cell.length : 0)

/** Encodes the results and errors of one response, within its own limit and the room of its node. */
export class ResultEncoder {
  readonly #rowFrame: number
  readonly #share: Share
  #left = MAX_RESULTS_BYTES

  constructor(kind: BodyKind, share: Share) {
    this.#share = share
    this.#rowFrame = ROW_FRAME[kind]
  }

  /** Counts a text, or throws `RESPONSE_TOO_LARGE`. */
  counted(json: string, frame = 0): string {
    const bytes = Buffer.byteLength(json) + frame
    if (bytes > this.#left) throw tooLarge('16 MiB of JSON')
    this.#take(bytes)
    return json
  }

  /** A result without rows always fits, if necessary without its columns, so that a write or a COMMIT is reported as it was. */
  result({ columns, columnTypes, cells, rowsAffected, lastInsertRowid }: CellResultSet, wantsRows: boolean): StepJson {
    const counts = `"affected_row_count":${rowsAffected},"last_insert_rowid":${lastInsertRowid === undefined ? null : `"${lastInsertRowid}"`}`
    if (columns.length === 0) return { cols: '[]', rows: [], counts }
    const left = this.#left
    const hasRows = wantsRows && cells.length > 0
    try {
      const cols = this.counted(columnsJson(columns, columnTypes))
      return { cols, rows: hasRows ? cells.map((row) => this.#row(row)) : [], counts }
    } catch (error) {
      this.#take(this.#left - left)
      return hasRows ? this.error(error as Error) : { cols: '[]', rows: [], counts }
    }
  }

  error(error: Error): { readonly error: string } {
    const fields = errorFields(error)
    if (fields.message.length > SHORT_MESSAGE) this.#take(Buffer.byteLength(fields.message))
    return {
      error: JSON.stringify(this.#left < 0 ? { ...fields, message: fields.message.slice(0, SHORT_MESSAGE).toWellFormed() } : fields),
    }
  }

  #row(cells: readonly ResultCell[]): string {
    this.#checkRoom(cells.reduce<number>((sum, cell) => sum + lengthOf(cell), 0))
    let items = ''
    for (const cell of cells) items += items === '' ? cellJson(cell) : `,${cellJson(cell)}`
    const json = this.counted(`[${items}]`, this.#rowFrame)
    this.#checkRoom(0)
    return json
  }

  #checkRoom(bytes: number): void {
    if (bytes > this.#left) throw tooLarge('16 MiB of JSON')
    if (bytes > this.#share.free) throw noRoom()
  }

  #take(bytes: number): void {
    this.#left -= bytes
    this.#share.take(bytes)
  }
}

const resultJson = ({ cols, rows, counts }: ResultParts): string => `{"cols":${cols},"rows":[${rows.join(',')}],${counts}}`

export const okJson = (type: string, fields = ''): string =>
  `{"type":"ok","response":{"type":"${type}"${fields === '' ? '' : ','}${fields}}}`

export const failedJson = ({ error }: { readonly error: string }): string => `{"type":"error","error":${error}}`

export const executeJson = (step: NonNullable<StepJson>): string =>
  'error' in step ? failedJson(step) : okJson('execute', `"result":${resultJson(step)}`)

export function batchJson(steps: readonly StepJson[]): string {
  const results = steps.map((step) => (step === undefined || 'error' in step ? 'null' : resultJson(step)))
  const errors = steps.map((step) => (step !== undefined && 'error' in step ? step.error : 'null'))
  return okJson('batch', `"result":{"step_results":[${results.join(',')}],"step_errors":[${errors.join(',')}]}`)
}

/** Returns the lines of a cursor after its first one. */
export function cursorJson(steps: readonly StepJson[]): string {
  const lines = steps.flatMap((step, i) => {
    if (step === undefined) return []
    if ('error' in step) return [`{"type":"step_error","step":${i},"error":${step.error}}`]
    const rows = step.rows.map((row) => `${ROW_START}${row}}`)
    return [`{"type":"step_begin","step":${i},"cols":${step.cols}}`, ...rows, `{"type":"step_end",${step.counts}}`]
  })
  return [...lines, '{"type":"replication_index","replication_index":null}'].join('\n')
}

/** `base_url` is always null, because clients would keep that address after its process has died. */
export function replyOf(kind: BodyKind, baton: string | null, results: readonly string[]): Reply {
  const start = `{"baton":${JSON.stringify(baton)},"base_url":null`
  return { status: 200, body: kind === 'cursor' ? `${start}}\n${results.join('')}\n` : `${start},"results":[${results.join(',')}]}` }
}

/** Go's client reads `error`, and the others `message`. */
export function refusalOf(error: Error): Reply {
  const fields = errorFields(error)
  return { status: error instanceof ProtocolError ? error.status : 500, body: JSON.stringify({ ...fields, error: fields.message }) }
}
