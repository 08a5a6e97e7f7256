import { type FileRecord, readRecords } from '@mosaik/cli/files'
import { MosaikError } from '@mosaik/core'
import type { TraderInstruction } from '../market/types.ts'
import { columnValuesOf, instructionOf, invalidOrder, TABLE } from './columns.ts'

const MAX_QUOTED = 100

/**
 * Options for reading. With `onBad: 'fail'`, the default, the first invalid line throws. With `'skip'`, invalid lines
 * are passed to `onSkip` and left out.
 */
export type ReadOptions = { readonly signal?: AbortSignal; readonly encoding?: string | undefined } & (
  | { readonly onBad?: 'fail' }
  | { readonly onBad: 'skip'; readonly onSkip: (bad: BadLineError) => void }
)

/** The error for a line that is not a valid instruction (`ERR_BAD_LINE`). The message starts with `file:line: `. */
export class BadLineError extends MosaikError {
  readonly file: string
  /** Line number, from 1. */
  readonly line: number

  /** @param text the text of the line, which the message quotes */
  constructor(file: string, line: number, cause: unknown, text = '') {
    const quoted = text === '' ? '' : `; in ${text.length > MAX_QUOTED ? `${text.slice(0, MAX_QUOTED)}…` : text}`
    const message = `${cause instanceof Error ? cause.message : String(cause)}${quoted}`
    super('ERR_BAD_LINE', `${file}:${line}: ${message.replaceAll(/\s*[\r\n]\s*/g, ' ')}`, { cause })
    this.file = file
    this.line = line
  }
}

/** An instruction with the line that it comes from. */
export interface ReadOrder {
  readonly line: number
  readonly instruction: TraderInstruction
}

/**
 * Streams the instructions of a file in order. Data from a pipe is read as it arrives. The file is read as JSON if its
 * name or first line indicates that, and otherwise as CSV. Each trader's instructions are renumbered to close gaps in
 * their sequence numbers; see `Numbering`.
 *
 * Throws `BadLineError`, `ERR_INVALID_RECORD` if the file does not fit `encoding` (default UTF-8), file system errors and
 * `AbortError`. With `onBad: 'skip'`, a bad line is skipped instead. It still throws if it makes the rest of the file unreadable, as a missing header does.
 */
export async function* readOrders(file: string, options: ReadOptions = {}): AsyncGenerator<ReadOrder, void, undefined> {
  const numbering = new Numbering()
  const { signal, encoding = 'utf-8' } = options
  for await (const found of readRecords(file, { ...TABLE, encoding, ...(signal !== undefined && { signal }) })) {
    const instruction = numbered(file, found, numbering)
    if (!(instruction instanceof BadLineError)) yield { line: found.line, instruction }
    else if (options.onBad === 'skip' && found.isFatal !== true) options.onSkip(instruction)
    else throw instruction
  }
}

function numbered(file: string, { line, text, value }: FileRecord, numbering: Numbering): TraderInstruction | BadLineError {
  try {
    if (value instanceof Error) throw value
    return numbering.take(instructionOf(columnValuesOf(value)))
  } catch (cause) {
    return new BadLineError(file, line, cause, text)
  }
}

/**
 * A range of consecutive sequence numbers that are renumbered together. `from` is the range's first number as written
 * in the file, and `to` is the number that replaces it. For example, `{ from: 7, to: 4, length: 2 }` turns 7 and 8 into
 * 4 and 5.
 */
interface Run {
  readonly from: number
  readonly to: number
  length: number
}

/**
 * Renumbers each trader's instructions as 1, 2, 3 … so that their sequence numbers have no gaps. After a gap, the order
 * book would accept no further instruction from that trader. Gaps can be in the input file itself, or arise when lines
 * of the file are skipped.
 *
 * The same file always gets the same numbers. Memory use grows with the number of traders and gaps.
 */
class Numbering {
  readonly #traders = new Map<string, { taken: number; readonly runs: Run[] }>()

  /**
   * Returns the instruction with its new sequence number. In a cancellation, the reference to the order is renumbered
   * too. Throws `ERR_INVALID_ORDER` if the original number is not above the trader's previous one, or if the cancelled
   * order is not in the file.
   */
  take(instruction: TraderInstruction): TraderInstruction {
    const trader = this.#traders.get(instruction.trader) ?? { taken: 0, runs: [] }
    const last = trader.runs.at(-1)
    const next = last === undefined ? 1 : last.from + last.length
    if (instruction.sequence < next)
      throw invalidOrder(`sequence is ${instruction.sequence}; it must be above ${next - 1}, this trader's previous sequence`)
    const order = instruction.type === 'cancel' ? renumbered(trader.runs, instruction.order) : undefined
    const sequence = ++trader.taken
    if (last !== undefined && instruction.sequence === next) last.length++
    else trader.runs.push({ from: instruction.sequence, to: sequence, length: 1 })
    this.#traders.set(instruction.trader, trader)
    return order === undefined ? { ...instruction, sequence } : ({ ...instruction, sequence, order } as TraderInstruction)
  }
}

function renumbered(runs: readonly Run[], sequence: number): number {
  const run = runs.findLast(({ from }) => from <= sequence)
  if (run === undefined || sequence >= run.from + run.length)
    throw invalidOrder(`the order to cancel is ${sequence}, but no earlier line of this trader has this sequence`)
  return run.to + sequence - run.from
}
