import { beforeAll, describe, expect, it } from 'vitest'
import { breaksBetween } from '../released/compare.ts'
import { publicModule } from '../released/declarations.ts'
import { words } from '../released/words.ts'
import { read, root } from './workspace.ts'

// Programs and scripts that were written against a release keep working. `tools/released/main.ts` writes the record.

it('released values, flags, variables, metrics, events and codes are there', async () => {
  const now = await words()
  for (const [what, released] of Object.entries(JSON.parse(read('tools/test/released/words.json')) as Record<string, string>)) {
    const missing = released.split(', ').filter((word) => !now[what]?.some((one) => one.split(', ').includes(word)))
    expect(missing, `${what} that are gone: bring them back, and call them deprecated`).toEqual([])
  }
})

it('no released declaration has narrowed', () => {
  const breaks = breaksBetween(read('tools/test/released/declarations.txt'), publicModule(root))
  expect(breaks, 'these changes break programs; see "Releases" in CONTRIBUTING.md').toEqual([])
})

describe('the comparison of declarations', () => {
  // `«a¦b»` is `a` in the release and `b` now. Each row's `X` gets a name of its own.
  const breaking = [
    ['function «X¦other»(): void', 'X is gone'],
    ['function X(a: 1«, b?: 2¦»): void', 'X(b) is gone'],
    ['function X(«...a: 1[]¦a?: 1»): void', 'X(a) is gone'],
    ['function X(a«?¦»: unknown): void', 'X(a) is now required'],
    ['function X(«¦a: 1»): void', 'X(a) is now required'],
    ['function X(a: «string¦"a"»): void', 'X(a) was string'],
    ['function X(a: «readonly ¦»1[]): void', 'X(a) was readonly'],
    ['function X(a: «Iterable¦Set»<1>): void', 'X(a) was Iterable'],
    ['function X(a: [1, 2«?¦»]): void', 'X(a) was'],
    ['function X(): { m(a: 1« | 2¦»): void }', 'X().m(a) was 1 | 2'],
    ['class X<T> { m(a: T« | 2¦»): void }', 'X.m(a) was'],
    ['class X { constructor(«a?: 1¦») }', 'X(a) is gone'],
    ['function X(a?: { b?: { c?: 1« | 2¦» } }): void', 'X(a).b.c was'],
    ['function X(a?: { b?: 1«; c?: 1¦» }): void', 'X(a).c is gone'],
    ['function X(a: { b?: 1«¦; c: 1» }[]): void', 'X(a).c is now required'],
    ['function X(a: Record<string, 1« | 2¦»>): void', 'X(a)[] was'],
    ['interface X { a«?¦»: unknown }', 'X.a is now required'],
    ['function X(f: (a: 1«, b: 2¦») => void): void', 'X(f)(b) is gone'],
    ['function X(f: (a: 1«¦ | 2») => void): void', 'X(f)(a) was 1'],
    ['function X(f: () => «void¦number»): void', 'X(f)() was void'],
    ['function X(f: () => «void | Promise<void>¦undefined»): void', 'X(f)() was'],
    ['function X(): Promise<string«¦ | undefined»>', 'X() was string'],
    ['function X(): "a" | "b"«¦ | null»', 'X() was'],
    ['function X(): «¦readonly »1[]', 'X() was'],
    ['function X(): { a«¦?»: 1 }', 'X().a is now optional'],
    ['function X(): { a: 1«; b?: 1¦» }', 'X().b is gone'],
    ['function X(): { type: "a" }« | { type: "b" }¦»', "X() has lost the kind 'b'"],
    ['function X(): { type: "a" } | { type: "b"«; c: 1¦» }', 'X().c is gone'],
    ['function X(): WritableStream<1« | 2¦»>', 'X() was 1 | 2'],
    ['function X(a: unknown): «a is 1¦boolean»', 'X is no longer a type guard'],
    ['function X<T«¦ extends string»>(a: T): T', 'X<T> was unknown'],
    ['function X<T>(a: T): «T¦unknown»', 'X() was T'],
    ['function X<«K, V¦V, K»>(a: K): V', 'X(a) was K'],
    ['interface X<T« = 1¦»> { a: T }', 'X<T> needs a default'],
    ['type X<T> = T extends 1 ? «2¦3» : never', 'X was'],
    ['function X<T«¦, C = false»>(a: T): «¦false extends C ? 1 : »T', 'X() was T'],
    ['type X<T> = { [K in keyof T]«?¦»: T[K] }', 'X was'],
    ['const X: { (a: 1): 1«; (a: 2): 2¦» }', 'X has lost a signature'],
    ['const X: { (a: 1« | 3¦»): 1; (a: 2): 2 }', 'X(a) was 1 | 3'],
  ] as const
  const harmless = [
    'function X(a: 1«¦ | 2, b?: 1»): «string¦"a"»',
    'function X(a: { b«¦?»: 1«¦; c?: 1» }): { a: 1«¦; b: 1» }',
    'function X(a: «¦readonly »1[]): «void¦number»',
    'function X(f: (a: 1«¦, b: 2») => void): void',
    'function X(): { type: "a" } | { type: "b" }«¦ | { type: "c" }»',
    'function X<«T¦U, V = 1»>(a: «T¦U»): «T¦U»',
    'function X<T«¦, C = true»>(a: T): «¦false extends C ? 1 : »T',
    'const X: { «¦(a: 2): 2; »(a: 1): 1 }',
    'function X(a: Network): void; interface Network { X: 1«¦; Xb: 1» }',
    'function X(): XOptions; interface XOptions { a?: 1«¦ | 2» }',
  ]
  const rows: readonly string[] = [...breaking.map(([row]) => row), ...harmless]
  const nameOf = (row: string): string => `X${rows.indexOf(row)}_`
  let breaks: readonly string[]
  const breaksOf = (row: string): string =>
    breaks
      .filter((line) => line.includes(nameOf(row)))
      .join('\n')
      .replaceAll(nameOf(row), 'X')

  beforeAll(() => {
    const text = `${rows.map((row) => `export declare ${row.replaceAll('X', nameOf(row))}\n`).join('')}export {}`
    const change = /«(.*?)¦(.*?)»/g
    breaks = breaksBetween(text.replaceAll(change, '$1'), text.replaceAll(change, '$2'))
  })

  it.each(breaking)('refuses %s', (row, message) => expect(breaksOf(row)).toContain(message))
  it.each(harmless)('accepts %s', (row) => expect(breaksOf(row)).toBe(''))

  it('refuses a record that does not compile', () => {
    expect(() => breaksBetween('export type X = Y', 'export type X = 1')).toThrow("Cannot find name 'Y'")
  })
})
