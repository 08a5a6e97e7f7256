import { type FileRecord, readRecords } from '@mosaik/cli/files'
import { MosaikError } from '@mosaik/core'
import type { TraderInstruction } from '../market/types.ts'
import { columnValuesOf, instructionOf, invalidOrder, TABLE } from './columns.ts'

const MAX_QUOTED = 100

/** Of the first line that is no instruction the reading ends (`fail`, the default), or such lines are told and left out. */
export type ReadOptions = { readonly signal?: AbortSignal } & (
  | { readonly onBad?: 'fail' }
  | { readonly onBad: 'skip'; readonly onSkip: (bad: BadLineError) => void }
)

/** A line that is no instruction (`ERR_BAD_LINE`). The message begins with `file:line: `. */
export class BadLineError extends MosaikError {
  readonly file: string
  /** From 1. */
  readonly line: number

  /** @param text what the line says, for the message */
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
 * The instructions of a file, in their order, however large it is: CSV, or JSON if its name or its first line says so. Sequences are numbered
 * anew for each trader, see `Numbering`. Throws `BadLineError`, also with `skip` where nothing after the line can be read, such as for a
 * missing header; what the file system throws; and `AbortError`. A pipe is read as it is written.
 */
export async function* readOrders(file: string, options: ReadOptions = {}): AsyncGenerator<ReadOrder, void, undefined> {
  const numbering = new Numbering()
  for await (const found of readRecords(file, options.signal === undefined ? TABLE : { ...TABLE, signal: options.signal })) {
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

/** Numbers of a file that follow each other, and what the first of them has become. */
interface Run {
  readonly from: number
  readonly to: number
  length: number
}

/**
 * Numbers the instructions of each trader anew, 1, 2, 3 …, since the machine takes no sequence after a missing one: a file may have
 * gaps, and a line that was skipped leaves one. The same file always gets the same numbers. Remembers each trader and each gap.
 */
export class Numbering {
  readonly #traders = new Map<string, { taken: number; readonly runs: Run[] }>()

  /** Throws `ERR_INVALID_ORDER` for a sequence that is not above the last one, and for a cancel of what was not in the file. */
  take(instruction: TraderInstruction): TraderInstruction {
    const trader = this.#traders.get(instruction.trader) ?? { taken: 0, runs: [] }
    const last = trader.runs.at(-1)
    const next = last === undefined ? 1 : last.from + last.length
    if (instruction.sequence < next)
      throw invalidOrder(`sequence is ${instruction.sequence}; this trader has had ${next - 1}, and it must be above`)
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
    throw invalidOrder(`order is ${sequence}; no earlier line of this trader has this sequence`)
  return run.to + sequence - run.from
}
