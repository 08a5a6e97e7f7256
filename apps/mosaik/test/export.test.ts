import type { CollectionEntry, EntryKind } from '@mosaik/collections/internal'
import * as fc from 'fast-check'
import { lstatSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import { describe, expect, it, onTestFinished } from 'vitest'
import { unicodeText } from '../../../tools/test/unicode-text.ts'
import { KIND_ADAPTERS } from '../src/data/collections/kinds.ts'
import { exportLines, FORMATS, writeLines } from '../src/data/files/export.ts'
import { read } from './files.ts'

const WORDS = [
  '', ' ', '7', '-7', '007', '1.10', '1,5', '1,234', '1e-7', '1E5', '1E+05', '9007199254740993', 'true', 'FALSE', 'null', '[1]', '{}', '{"$bigint":"7"}', '"a"', '"',
  '=1+1', '+1', '-a', '@a', '＝1', ';', ',', '|', '\t', '\r', '\n', '\0', '\u001b[2J', '\u007f', '\u009b', '\u2028', '\u202e', '\ufeff', '\u00a0', '\\', "'", 'é', 'Ã©', '😀',
  'sep=;', 'key', 'value', 'a', '$date', '$object', 'constructor',
] // prettier-ignore
const text = fc.oneof(
  fc.constantFrom(...WORDS),
  fc.string({ unit: fc.constantFrom(...WORDS), maxLength: 3 }),
  unicodeText({ maxLength: 4 }),
)
const ordered = fc.oneof(fc.integer(), fc.double({ noNaN: true }), fc.constantFrom(-0, 1e-7, 1.234, 2 ** 53, -1e20, 1e21, 5e-324, Infinity))
const scalar = fc.oneof(text, ordered, fc.boolean(), fc.constant(null), fc.bigInt())
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    scalar,
    fc.oneof(fc.constant(NaN), fc.uint8Array({ maxLength: 4 }), fc.float32Array({ maxLength: 2 }), fc.bigInt64Array({ maxLength: 2 })),
    fc.date({ noInvalidDate: true }),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(text, tie('value'), { maxKeys: 2, noNullPrototype: true }),
    fc.array(text, { maxLength: 2 }).map((items) => new Set(items)),
    fc.array(fc.tuple(text, tie('value')), { maxLength: 2 }).map((pairs) => new Map(pairs)),
  ),
}))

/** Generates both uniform and mixed columns, because a cell's encoding depends on its column. */
function entriesOf(kind: EntryKind): fc.Arbitrary<CollectionEntry[]> {
  const keys = fc.constantFrom<fc.Arbitrary<unknown>>(text, ordered, fc.oneof(scalar, fc.array(text, { maxLength: 2 })))
  const values = fc.constantFrom<fc.Arbitrary<unknown>>(text, ordered, fc.boolean(), scalar, value)
  const priorities = fc.constantFrom<fc.Arbitrary<unknown>>(text, ordered, fc.oneof(text, ordered, fc.bigInt()))
  const identity = (part: unknown): string => (Array.isArray(part) ? JSON.stringify(part) : `${typeof part} ${String(part)}`)
  return fc
    .tuple(keys, values, priorities)
    .chain(([key, item, priority]) =>
      fc.uniqueArray(fc.record({ key, value: item, priority }), {
        selector: (entry) => identity(entry.key),
        maxLength: kind === 'cell' || kind === 'once' ? 1 : 5,
      }),
    )
    .map((entries) =>
      entries.map((entry, index) => {
        const parts: CollectionEntry = { ...entry, index, ...(kind === 'set' && { value: entry.key }) }
        return Object.fromEntries(KIND_ADAPTERS[kind].fields.map((field) => [field, parts[field]]))
      }),
    )
}

describe.each(FORMATS)('an export as %s', (format) => {
  it.each(Object.keys(KIND_ADAPTERS) as EntryKind[])(
    'of a %s is harmless, and is imported as the same entries',
    { tags: ['slow'] },
    async (kind) => {
      await fc.assert(
        fc.property(entriesOf(kind), fc.constantFrom('file', `file.${format}`), async (entries, name) => {
          const file = [...exportLines(entries, KIND_ADAPTERS[kind].fields, format)].join('')
          expect((await read(file, { kind, name })).entries).toStrictEqual(entries)
          expect(file).not.toMatch(/(?!\n)[\p{Cc}\u2028\u202e]/u)
          if (format === 'jsonl') return
          const cells = [...parse(file).flat(), ...file.split('\n').flatMap((line) => line.split(';').slice(1))]
          expect(cells.filter((cell) => /^\s*[=+\-@＝]/.test(cell) && !/^-\d[\d.e+-]*$/.test(cell))).toEqual([])
        }),
        { numRuns: format === 'csv' ? 100 : 25 },
      )
    },
  )
})

it.each(FORMATS)('an export as %s keeps the times at which entries expire', async (format) => {
  const entries = [{ key: 'a', value: '=1', expiresAt: 1_769_860_800_123 }, { key: 'b', value: { ttl: 1, $expires: 2 } }] // prettier-ignore
  expect((await read([...exportLines(entries, ['key', 'value'], format)].join(''))).entries).toStrictEqual(entries)
})

it('an export has plain cells where they are unambiguous', () => {
  const entries = [{ key: 'a b', value: -1.5 }, { key: '007', value: 1e-7 }, { key: '=A1', value: 7 }] // prettier-ignore
  expect([...exportLines(entries, ['key', 'value'], 'csv')].join('')).toBe('key,value\na b,-1.5\n007,1e-7\n"""=A1""",7\n')
})

it.each<[string, unknown[]]>([
  ['a,plain\nb,"""7"""\nc,""""""\nd,"""x\\ny"""\ne,=1+1\nf,"{""$bigint"":""7""}"\ng,[open\nh,""" x"""\n', ['plain', '7', '', 'x\ny', '=1+1', 7n, '[open', ' x']],
  ['a,1\nb,"""7"""\nc,"[1,2]"\nd,9007199254740992\ne,1e-7\n', [1, '7', [1, 2], 2 ** 53, 1e-7]],
  ['a,100000000000000000000\n', ['100000000000000000000']],
  ['a,x\nb,[12345678901234567890]\n', ['x', '[12345678901234567890]']],
  ['a,"""true"""\nb,"""1,5"""\nc,"""\\""q\\"""""\n', ['true', '1,5', '"q"']],
])('a CSV export of version 0.1 is imported: %j', async (rows, values) => {
  expect((await read(`key,value\n${rows}`)).entries.map((entry) => entry['value'])).toEqual(values)
}) // prettier-ignore

it('an export keeps the permissions of the file that it replaces, and a link to it', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mosaik-export-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const [file, link] = [join(directory, 'file'), join(directory, 'link')]
  writeFileSync(file, 'old', { mode: 0o600 })
  symlinkSync(file, link)
  await writeLines(['new'], link, new AbortController().signal)
  expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777, lstatSync(link).isSymbolicLink()]).toEqual(['new', 0o600, true])
})
