import * as fc from 'fast-check'
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineStream } from '@mosaik/node'
import { afterAll, describe, expect, it } from 'vitest'
import { unicodeText } from '../../../tools/test/unicode-text.ts'
import { whereFlag } from '../src/commands/sub.ts'
import { contextsFile, readContexts, withContext, writeContexts } from '../src/contexts.ts'
import { versionsOf } from '../src/data/streams.ts'
import { displayText, parseJson, toJson, valueOf } from '../src/data/values.ts'
import { suggestNames } from '../src/terminal/suggestions.ts'
import { tableOf } from '../src/terminal/table.ts'
import { sanitize, truncateToWidth, widthOf } from '../src/terminal/text.ts'
import { formatBytes, formatCount, formatDuration } from '../src/terminal/units.ts'

const directory = mkdtempSync(join(tmpdir(), 'mosaik-pure-'))
afterAll(() => rmSync(directory, { recursive: true }))

describe('values', () => {
  const value = fc.letrec((tie) => ({
    value: fc.oneof(
      { depthSize: 'small' },
      unicodeText(),
      fc.double(),
      fc.bigInt(),
      fc.boolean(),
      fc.constantFrom(null, undefined),
      fc.date(),
      fc.uint8Array(),
      fc.float64Array(),
      fc.array(tie('value')),
      fc.array(tie('value')).map((items) => new Set(items)),
      fc.array(fc.tuple(tie('value'), tie('value'))).map((entries) => new Map(entries)),
      fc.dictionary(fc.oneof(fc.string(), fc.constantFrom('$bigint', '$date', '$object', '$set')), tie('value'), { noNullPrototype: true }),
    ),
  })).value // prettier-ignore

  it('of any type survive conversion to JSON', async () => {
    await fc.assert(
      fc.property(value, (given) => {
        expect(parseJson(JSON.stringify(toJson(given)))).toEqual(given)
      }),
    )
  })

  it.each([
    ['7', 7],
    ['"7"', '7'],
    ['ETH', 'ETH'],
    ['10.0.0.1', '10.0.0.1'],
    ['2026-01-31', '2026-01-31'],
    ['true', true],
    ['{"a":[1]}', { a: [1] }],
    ['{"$bigint":"7"}', 7n],
  ])('of the command line are JSON or text: %s', (word, expected) => expect(valueOf(word)).toEqual(expected))

  it('of the command line are text where the others are', () => {
    expect(valueOf('7', ['a', 'b'])).toBe('7')
    expect(valueOf('123e4567', ['a'])).toBe('123e4567')
    expect(valueOf('7', ['a', 1])).toBe(7)
    expect(valueOf('"7"', ['a'])).toBe('7')
  })

  it.each(['\u200f12.50 ₪', 'two\nlines', { price: '\u200f1\u2028\u009b' }])('are printed without a change: %j', (given) => {
    expect(valueOf(sanitize(displayText(given)))).toEqual(given)
  })

  it('lose no digits, and what begins like an object must be one', () => {
    expect(() => valueOf('12345678901234567890')).toThrow('write {"$bigint":"12345678901234567890"}')
    expect(() => valueOf('{"a":')).toThrow('JSON')
  })
})

describe('text on a terminal', () => {
  it('is measured and truncated by columns, and has no control characters', () => {
    expect(widthOf('日本')).toBe(4)
    expect(truncateToWidth('日本語です', 6)).toBe('日本…')
    expect(truncateToWidth('👩‍👩‍👧 family', 4)).toBe('👩‍👩‍👧 …')
    expect(sanitize('a\u001B[2Jb\tc\nd')).toBe('a�[2Jb c�d')
  })

  it('fits into tables by truncating the widest columns first', () => {
    const paint = (_: string, text: string): string => text
    const columns = [{ title: 'A', min: 4 }, { title: 'B' }, { title: 'EMPTY' }, { title: 'C', min: 4 }]
    const rows = [['a long name', 'kept', '', '日本語日本語日本語']]
    const lines = tableOf(columns, rows, 24, paint)
    expect(lines.every((line) => widthOf(line) <= 24)).toBe(true)
    expect(lines[1]).toContain('kept')
    expect(lines[0]).not.toContain('EMPTY')
    expect(tableOf(columns, rows, Number.POSITIVE_INFINITY, paint)[1]).toBe('a long name  kept  日本語日本語日本語')
  })

  it('makes a table of any length, in which one large cell does not widen the other rows', { tags: ['slow'] }, () => {
    const large = 'x'.repeat(500_000)
    const rows = [[large, 'y'], ...Array.from({ length: 150_000 }, () => ['a', 'b'])]
    const lines = tableOf([{ title: 'A', min: 4 }, { title: 'B' }], rows, Infinity, (_, text) => text)
    expect(lines.slice(1, 3)).toEqual([`${large}  y`, 'a  b'])
  })

  it('has units that people read', () => {
    expect([0, 59_000, 61_000, 3_600_000, 90_000_000].map(formatDuration)).toEqual(['0 s', '59 s', '1 min 1 s', '1 h', '1 d 1 h'])
    expect([0.5, 9.99, 1234.4, 1e6].map(formatCount)).toEqual(['0.5', '10.0', '1 234', '1 000 000'])
    expect([0, 1_023, 1_536, 5 * 2 ** 30].map(formatBytes)).toEqual(['0 B', '1 023 B', '1.5 KiB', '5 GiB'])
  })
})

it('unknown names get suggestions, or a list of the known names', () => {
  expect(suggestNames('prcies', ['prices', 'log'])).toBe('; did you mean "prices"?')
  expect(suggestNames('order', ['orderbook.open', 'log'])).toBe('; did you mean "orderbook.open"?')
  expect(suggestNames('x', ['prices', 'log'])).toBe('; there are "prices", "log"')
  expect(suggestNames('x', [])).toBe('; there is none at all')
})

describe('streams', () => {
  it('are found in the version that the network uses', () => {
    const ids = [defineStream('ticks').id, defineStream('ticks', undefined, { version: 12 }).id, defineStream('other').id]
    expect(versionsOf('ticks', ids)).toEqual([undefined, 12])
  })

  it.each([
    ['symbol=ETH', { symbol: 'ETH' }],
    ['symbol=ETH,BTC', { symbol: { in: ['ETH', 'BTC'] } }],
    ['n>=5', { n: { gte: 5 } }],
    ['n=5', { n: 5 }],
    ['note=a=b', { note: 'a=b' }],
  ])('are filtered by %s', (text, where) => expect(whereFlag(text)).toEqual(where))

  it('take several rules, also for one field', () => {
    expect(whereFlag('n<9', whereFlag('n>5', whereFlag('s=a')))).toEqual({ s: 'a', n: { gt: 5, lt: 9 } })
    expect(() => whereFlag('ETH')).toThrow('Pass a field and its value')
  })
})

describe('contexts', () => {
  const file = join(directory, 'config', 'contexts.json')
  const prod = { MOSAIK_NETWORK_ID: 'prod' }

  it('are for their user alone, and none before there is a file', () => {
    expect(readContexts(file)).toEqual({ current: undefined, contexts: {} })
    writeContexts({ current: 'prod', contexts: { prod } }, file)
    expect(readContexts(file)).toEqual({ current: 'prod', contexts: { prod } })
    expect(statSync(file).mode & 0o777).toBe(0o600)
    writeFileSync(file, '{"contexts":{"a":7}}')
    expect(() => readContexts(file)).toThrow('does not hold saved contexts')
  })

  it('a named one wins over variables, the current one does not', () => {
    const saved = { current: 'prod', contexts: { prod, test: { MOSAIK_NETWORK_ID: 'test' } } }
    const networkOf = (argv: readonly string[], env = {}): unknown =>
      withContext({ read: () => saved, warn: () => {} }, argv, env)['MOSAIK_NETWORK_ID']
    expect(networkOf(['ls'])).toBe('prod')
    expect(networkOf(['ls'], { MOSAIK_NETWORK_ID: 'mine' })).toBe('mine')
    expect(networkOf(['ls', '--context', 'test'], { MOSAIK_NETWORK_ID: 'mine' })).toBe('test')
    expect(networkOf(['ls'], { MOSAIK_CONTEXT: 'test' })).toBe('test')
    expect(networkOf(['ls'], { MOSAIK_CLI_CONTEXT: 'test' })).toBe('test')
    expect(networkOf(['ls'], { MOSAIK_CLI_NETWORK_ID: 'mine' })).toBeUndefined()
    expect(networkOf(['ls', '-n', 'other'])).toBeUndefined()
    expect(() => networkOf(['ls', '--context=tset'])).toThrow('did you mean "test"?')
    expect(() => networkOf(['ls', '--context=constructor'])).toThrow('no context is called')
  })

  it('the peers of the current one yield to MOSAIK_BOOTSTRAP', () => {
    const source = { read: () => ({ current: 'shop', contexts: { shop: { MOSAIK_PEERS: 'saved:4001' } } }), warn: () => {} }
    expect(withContext(source, ['ls'], { MOSAIK_BOOTSTRAP: 'mine:4001' })).toEqual({ MOSAIK_PEERS: '', MOSAIK_BOOTSTRAP: 'mine:4001' })
  })

  it('that cannot be read stop only a command that names one', () => {
    const warnings: string[] = []
    const read = (): never => {
      throw new Error('permission denied')
    }
    const source = { read, warn: (message: string) => void warnings.push(message) }
    for (const argv of [[], ['--version'], ['ls', '--help'], ['ls', '-n', 'shop']]) expect(withContext(source, argv, {})).toEqual({})
    expect(warnings).toEqual([])
    expect([withContext(source, ['dht', 'shop'], {}), warnings]).toEqual([{}, ['permission denied']])
    expect(() => withContext(source, ['ls', '--context', 'prod'], {})).toThrow('permission denied')
  })

  it('are in the configuration directory of each platform', () => {
    expect(contextsFile({}, 'linux')).toBe(join(homedir(), '.config/mosaik/contexts.json'))
    expect(contextsFile({ XDG_CONFIG_HOME: '/etc' }, 'linux')).toBe(join('/etc/mosaik/contexts.json'))
    expect(contextsFile({}, 'darwin')).toBe(join(homedir(), 'Library/Preferences/mosaik/contexts.json'))
    expect(contextsFile({ APPDATA: '/roaming' }, 'win32')).toBe(join('/roaming/mosaik/Config/contexts.json'))
  })
})

it.each(['+/8=', '+/8', '-_8', '+/8==', '+/8=\u00a0'])('reads the bytes %s in either alphabet of base64', (text) => {
  expect(parseJson(`{"$bytes":"${text}"}`)).toEqual(Uint8Array.of(0xfb, 0xff))
})
