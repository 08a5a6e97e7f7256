import { Writable } from 'node:stream'

/** A terminal emulator that supports the escape codes of the demo, and counts drawing errors. */
export class Terminal extends Writable {
  readonly isTTY: boolean
  columns: number
  rows: number
  /** The raw output. */
  text = ''
  /** Every row that was not erased. The last `rows` of them are visible, and the cursor is in the last one. */
  lines: string[] = ['']
  /** Number of lines that were too long and wrapped. */
  wraps = 0
  /** Number of rows that the demo tried to redraw after they had scrolled out of view. */
  missed = 0
  #column = 0

  constructor(columns: number, rows: number, { isTTY = true, colours = true } = {}) {
    super()
    this.isTTY = isTTY
    this.columns = columns
    this.rows = rows
    Object.assign(this, { getColorDepth: () => (colours ? 8 : 1) })
  }

  /** This terminal as the stream that `createView` takes. */
  get stream(): NodeJS.WriteStream {
    return this as unknown as NodeJS.WriteStream
  }

  /** Resizes the terminal and rewraps long rows, as most terminals do. */
  resize(columns: number, rows: number): void {
    Object.assign(this, { columns, rows })
    this.lines = this.lines.flatMap((line) => line.match(new RegExp(`.{1,${columns}}`, 'g')) ?? [''])
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += String(chunk)
    const [first = '', ...others] = String(chunk).split('\u001B[')
    this.#put(first)
    for (const other of others) {
      const [all = '', count, code] = /^(\d*)([A-Z])/i.exec(other) ?? []
      if (code === 'A') this.#up(Number(count))
      else if (code === 'J') this.lines.push((this.lines.pop() ?? '').slice(0, this.#column))
      else if (code !== 'm') throw new Error(`unknown: ${JSON.stringify(other)}`)
      this.#put(other.slice(all.length))
    }
    done()
  }

  /** Moves the cursor up and drops the rows below it, which the demo always erases next. */
  #up(count: number): void {
    const most = Math.min(this.lines.length, this.rows) - 1
    this.missed += Math.max(0, count - most)
    this.lines.splice(this.lines.length - Math.min(count, most))
  }

  #put(text: string): void {
    for (const character of text) {
      if (character === '\r' || character === '\n') {
        if (character === '\n') this.lines.push('')
        this.#column = 0
        continue
      }
      if (this.#column === this.columns) {
        this.wraps++
        this.lines.push('')
        this.#column = 0
      }
      const line = (this.lines.pop() ?? '').padEnd(this.#column)
      this.lines.push(line.slice(0, this.#column) + character + line.slice(this.#column + 1))
      this.#column++
    }
  }
}
