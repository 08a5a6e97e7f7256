import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { TraderInstruction } from '../src/market/types.ts'
import { CSV_HEADER, csvLine } from '../src/orders/columns.ts'
import { type BadLineError, readOrders } from '../src/orders/read-orders.ts'

const MAX_LINE = 4_096

const ORDER = { type: 'order', trader: 'ann', sequence: 1, pair: 'A/B', side: 'sell', price: 7, quantity: 8 } as const
const CANCEL = { type: 'cancel', trader: 'ann', sequence: 2, order: 1 } as const

let room: string
beforeAll(() => void (room = mkdtempSync(join(tmpdir(), 'orders-'))))
afterAll(() => rmSync(room, { recursive: true }))

function file(name: string, lines: readonly string[], end: string = '\n'): string {
  const path = join(room, name)
  writeFileSync(path, lines.map((line) => line + end).join(''))
  return path
}

/** Reads a file, and returns the instructions with their lines and the errors of the skipped lines. */
async function readAll(path: string): Promise<{ read: [line: number, instruction: TraderInstruction][]; bad: string[] }> {
  const bad: BadLineError[] = []
  const read: [number, TraderInstruction][] = []
  for await (const { line, instruction } of readOrders(path, { onBad: 'skip', onSkip: (error) => bad.push(error) }))
    read.push([line, instruction])
  return { read, bad: bad.map(({ file: name, message }) => message.replace(name, '')) }
}

describe('CSV', () => {
  it('is read as it was written', async () => {
    const path = file('plain.csv', [CSV_HEADER, csvLine(ORDER), csvLine(CANCEL)])
    expect(await readAll(path)).toEqual({ read: [[2, ORDER], [3, CANCEL]], bad: [] }) // prettier-ignore
  })

  it('may have columns in any order and others, quotes, spaces, blank lines, a byte order mark and the line ends of Windows', async () => {
    const lines = ['\uFEFFtime,type, "price",side,quantity,sequence,trader,pair', '', '"9:00, sharp",order,7,"sell", 8 ,1,"ann",A/B', '  ']
    expect(await readAll(file('strange.csv', lines, '\r\n'))).toEqual({ read: [[3, ORDER]], bad: [] })
  })

  it('leaves names that are numbers as they are', async () => {
    const numbered = { ...ORDER, trader: '1001', pair: '0600519' }
    expect((await readAll(file('numbers.csv', [CSV_HEADER, csvLine(numbered)]))).read).toEqual([[2, numbered]])
  })

  it('says the line and the mistake of each that is skipped, and reads the others', async () => {
    const lines = [
      CSV_HEADER,
      csvLine(ORDER),
      'ann,2,order,A/B,sell,7.5,8,',
      'ann,3,order,A/B,sell,7',
      'ann,4,order,A/B,"sell,7,8,',
      `ann,5,order,${'x'.repeat(MAX_LINE)},sell,7,8,`,
      'ann,6,order,A/B,,7,8,',
      'ann,7,cancel,,,,,1',
      'ann,8,sell,A/B,,7,8,',
      'bob,1,order,A/B,buy,99999999999999999999,8,',
    ]
    const { read, bad } = await readAll(file('bad.csv', lines))
    expect(read).toEqual([[2, ORDER], [8, CANCEL]]) // prettier-ignore
    expect(bad).toEqual([
      ':3: price is "7.5"; it must be a whole number from 1 to 9007199254740991; in ann,2,order,A/B,sell,7.5,8,',
      ':4: quantity is missing; it must be a whole number from 1 to 9007199254740991; in ann,3,order,A/B,sell,7',
      ':5: a quote is not closed; in ann,4,order,A/B,"sell,7,8,',
      expect.stringContaining(`:6: the row has more than ${MAX_LINE} characters; in ann,5,order,xxx`),
      `:7: side is missing; it must be 'buy' or 'sell'; in ann,6,order,A/B,,7,8,`,
      `:9: type is "sell"; it must be 'order' or 'cancel'; in ann,8,sell,A/B,,7,8,`,
      expect.stringMatching(/^:10: price is "99999999999999999999"/),
    ])
  })

  it('does not let a quote reach the lines after it', async () => {
    const lines = [
      CSV_HEADER,
      csvLine(ORDER),
      '"ann,2,order',
      csvLine({ ...ORDER, sequence: 3 }),
      'ann,4"',
      csvLine({ ...ORDER, sequence: 5 }),
    ]
    const { read, bad } = await readAll(file('quotes.csv', lines))
    expect(read.map(([line]) => line)).toEqual([2, 4, 6])
    expect(bad).toEqual([':3: a quote is not closed; in "ann,2,order', ':5: a quote is not closed; in ann,4"'])
  })

  it('ends at the first bad line unless told otherwise', async () => {
    const path = file('fail.csv', [CSV_HEADER, csvLine(ORDER), 'ann,2,order', csvLine({ ...ORDER, sequence: 3 })])
    const orders = readOrders(path)
    expect(await orders.next()).toMatchObject({ value: { line: 2 } })
    await expect(orders.next()).rejects.toMatchObject({
      code: 'ERR_BAD_LINE',
      file: path,
      line: 3,
      message: `${path}:3: pair is missing; it must be 1 to 64 ASCII letters, digits and . _ : @ / -; in ann,2,order`,
    })
    expect(await orders.next()).toEqual({ done: true, value: undefined })
  })

  it('needs a first line with the columns, also when bad lines are skipped', async () => {
    await expect(readAll(file('headless.csv', [csvLine(ORDER)]))).rejects.toThrow(
      /headless.csv:1: the first row must name the columns, with commas, semicolons or tabs between them; trader, sequence, type, pair, side, price, quantity are missing; in ann,1,order/,
    )
    await expect(readAll(file('twice.csv', [`${CSV_HEADER},price`, `${csvLine(ORDER)},9`]))).rejects.toThrow(
      /the column price appears twice/,
    )
    await expect(readAll(join(room, 'nowhere.csv'))).rejects.toMatchObject({ code: 'ENOENT' })
  })

  it('is streamed: lines across the pieces of a large file keep their numbers', { tags: ['slow'] }, async () => {
    const count = 20_000
    const lines = Array.from({ length: count }, (_, i) => csvLine({ ...ORDER, sequence: i + 1, pair: 'P'.repeat(1 + (i % 64)) }))
    lines[12_344] = '"never closed'
    const { read, bad } = await readAll(file('large.csv', [CSV_HEADER, ...lines]))
    expect(read).toHaveLength(count - 1)
    expect(read.filter(([line, { sequence }]) => line !== sequence + (line > 12_346 ? 2 : 1))).toEqual([])
    expect(bad).toEqual([':12346: a quote is not closed; in "never closed'])
  })
})

describe('JSON lines', () => {
  it('are read as they were written, whatever else is in them', async () => {
    const path = file('plain.jsonl', [JSON.stringify({ ...ORDER, time: '9:00' }), '', JSON.stringify(CANCEL)])
    expect(await readAll(path)).toEqual({ read: [[1, ORDER], [3, CANCEL]], bad: [] }) // prettier-ignore
  })

  it('say the line and the mistake', async () => {
    const lines = [
      '{"trader":',
      '[]',
      'null',
      JSON.stringify({ ...ORDER, price: '7 EUR' }),
      ' '.repeat(MAX_LINE),
      `"${'x'.repeat(MAX_LINE)}"`,
    ]
    const { read, bad } = await readAll(file('bad.ndjson', lines))
    expect(read).toEqual([])
    expect(bad).toEqual([
      expect.stringMatching(/^:1: .*JSON/),
      ':2: the record is not a JSON object; in []',
      ':3: the record is not a JSON object; in null',
      expect.stringMatching(/^:4: price is "7 EUR"/),
      expect.stringContaining(`:6: the JSON value has more than ${MAX_LINE} characters`),
    ])
  })
})

it('an overlong line is reported, even at the end of the file, and its remainder is ignored', async () => {
  const text = `${JSON.stringify(ORDER)}${' '.repeat(MAX_LINE)}x`
  for (const lines of [[text], [text, JSON.stringify(CANCEL)]]) {
    expect((await readAll(file('long.jsonl', [lines.join('\n')], ''))).bad[0]).toContain(
      `:1: the JSON value has more than ${MAX_LINE} characters`,
    )
  }
})

describe('numbering', () => {
  it('closes gaps, and lets cancels follow their orders', async () => {
    const order = (sequence: number): string => JSON.stringify({ ...ORDER, sequence })
    const cancel = (sequence: number, of: number): string => JSON.stringify({ ...CANCEL, sequence, order: of })
    const lines = [order(5), order(6), order(10), cancel(11, 10), cancel(12, 6), cancel(20, 7), cancel(21, 5), order(21), cancel(22, 4)]
    const { read, bad } = await readAll(file('gaps.jsonl', lines))
    expect(read.map(([line, { sequence, ...rest }]) => [line, sequence, 'order' in rest ? rest.order : undefined])).toEqual([
      [1, 1, undefined],
      [2, 2, undefined],
      [3, 3, undefined],
      [4, 4, 3],
      [5, 5, 2],
      [7, 6, 1],
    ])
    expect(bad).toEqual([
      expect.stringContaining(':6: the order to cancel is 7, but no earlier line of this trader has this sequence'),
      expect.stringContaining(":8: sequence is 21; it must be above 21, this trader's previous sequence"),
      expect.stringContaining(':9: the order to cancel is 4, but no earlier line of this trader has this sequence'),
    ])
  })
})
