import { linesOf } from './lines.ts'
import { invalid } from './record.ts'
import type { FileRecord } from './record.ts'

/** Characters before a mistake that a message quotes. */
const SHOWN = 30
/** What may stand between the items of an array. */
const BETWEEN = /^[\s,[\]]*/

/** Lines with a value each. One that is not JSON makes no other invalid. */
export async function* jsonLines(pieces: AsyncIterable<string>, max: number): AsyncGenerator<FileRecord, void, undefined> {
  for await (const lines of linesOf(pieces, max))
    for (const { number, text } of lines) yield { line: number, text, value: valueOf(text, max) }
}

/** Objects as the items of an array, or one after the other, however many lines each has. */
export async function* jsonItems(pieces: AsyncIterable<string>, max: number): AsyncGenerator<FileRecord, void, undefined> {
  const scanner = new Scanner(max)
  for await (const piece of pieces) yield* scanner.take(piece)
  yield* scanner.end()
}

/** Finds where objects end, without reading them. */
class Scanner {
  readonly #max: number
  /** What came after the last object, at most `max` characters and one more, and the line in which that begins. */
  #text = ''
  #begin = 1
  #line = 1
  #depth = 0
  #isQuoted = false
  /** The character before, or a space for one that was escaped. */
  #last = ' '
  #isOpen = false

  constructor(max: number) {
    this.#max = max
  }

  #keep(text: string): void {
    this.#text = (this.#text + text).slice(0, this.#max + 1)
  }

  /** The objects that this piece completes. */
  *take(piece: string): Generator<FileRecord, void, undefined> {
    let from = 0
    for (let i = 0; i < piece.length; i++) {
      const character = piece.charAt(i)
      if (character === '\r' || (character === '\n' && this.#last !== '\r')) this.#line++
      const isEnd = this.#step(character)
      this.#last = this.#last === '\\' ? ' ' : character
      if (!isEnd) continue
      this.#keep(piece.slice(from, i + 1))
      from = i + 1
      yield this.#item()
    }
    this.#keep(piece.slice(from))
  }

  *end(): Generator<FileRecord, void, undefined> {
    const { line, text, value } = this.#item()
    if (this.#depth > 0 || this.#isOpen)
      yield { line, text, value: invalid('a bracket is not closed; the file may have been cut off'), isFatal: true }
    else if (text !== '') yield { line, text, value }
  }

  /** True for the end of an object that is in no other. */
  #step(character: string): boolean {
    if (character === '"' && this.#last !== '\\') this.#isQuoted = this.#depth > 0 && !this.#isQuoted
    if (this.#isQuoted) return false
    if (character === '{') this.#depth++
    else if (this.#depth === 0 && (character === '[' || character === ']')) this.#isOpen = character === '['
    return character === '}' && this.#depth > 0 && --this.#depth === 0
  }

  #item(): FileRecord {
    const [between = ''] = BETWEEN.exec(this.#text) ?? []
    const line = this.#begin + between.split(/\r\n?|\n/).length - 1
    const text = this.#text.slice(between.length)
    this.#text = ''
    this.#begin = this.#line
    return { line, text, value: valueOf(text, this.#max) }
  }
}

function valueOf(text: string, max: number): unknown {
  if (text.length > max) return invalid(`a value has at most ${max} characters`)
  try {
    return JSON.parse(text) as unknown
  } catch (error) {
    return invalid(`not valid JSON: ${reasonOf(error as Error, text)}`)
  }
}

/** Shows the place. A position would count from the beginning of the value, not of the file. */
function reasonOf({ message }: Error, text: string): string {
  return message
    .replace(/ is not valid JSON$/, '')
    .replace(/ in JSON at position (\d+).*$/, (_, at) => ` after ${text.slice(Math.max(0, Number(at) - SHOWN), Number(at))}`)
}
