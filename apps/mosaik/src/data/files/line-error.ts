import { MosaikError } from '@mosaik/node'

const MAX_QUOTED = 80

/** The position of an entry in a file. */
export interface FilePosition {
  /** Line number, from 1. */
  readonly line: number
  /** The entry's text, which messages quote. */
  readonly text?: string
}

/** A mistake in one line of a file. A caller that knows the file's name converts it to an `ERR_BAD_LINE`. */
export class LineError extends Error {
  readonly place: FilePosition

  constructor(place: FilePosition, message: string) {
    super(message)
    this.place = place
  }

  in(file: string): MosaikError {
    const { line, text = '' } = this.place
    const quoted = text === '' ? '' : `; in ${excerpt(text)}`
    return new MosaikError('ERR_BAD_LINE', `${file}:${line}: ${this.message}${quoted}`.replaceAll(/\s*[\r\n]\s*/g, ' '))
  }
}

export function excerpt(text: string): string {
  return text.length > MAX_QUOTED ? `${text.slice(0, MAX_QUOTED)}…` : text
}
