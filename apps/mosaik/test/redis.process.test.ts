import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { missingRedis, REDIS_ENV, startRedis } from '../../../packages/adapters/test/differential/redis.ts'
import { blocks } from '../../../tools/test/markdown.ts'
import { canRun } from '../../../tools/test/prerequisite.ts'
import { read } from './files.ts'

const KEYS = String.raw`
xadd a:events 1-1 event added
set sess:ann "{\"user\":\"Zoë\"}\n" ex 900
set bytes "\xff\x00\\\x80"
set empty ""
zadd scores 1.5 a 7340032000000001 b inf c
hset hash größe "\xfe" 1 2
rpush list b a
sadd set 7
`

it.runIf(canRun('a dump of Redis', missingRedis))(
  'the script of the manual dumps every key of a real Redis with its own value',
  async () => {
    await using redis = await startRedis()
    const cli = (words: string[], input = '') => execFileSync('redis-cli', ['-s', redis.path, '-e', ...words], { env: REDIS_ENV, input })
    const script = `${redis.path}.lua`
    writeFileSync(script, blocks.find(({ page, language }) => page === 'docs/from-redis.md' && language === 'lua')!.code)
    cli([], KEYS)
    const session = { value: '{"user":"Zoë"}\n', expiresAt: expect.closeTo(Number(cli(['pexpiretime', 'sess:ann'])), -3.5) }
    const { entries, warnings } = await read(cli(['--eval', script]))
    expect(Object.fromEntries(entries.map(({ key, ...rest }) => [key, rest]))).toEqual({
      'a:events': { value: [['1-1', ['event', 'added']]] },
      'sess:ann': session,
      bytes: { value: Uint8Array.of(255, 0, 92, 128) },
      empty: { value: '' },
      scores: { value: Object.entries({ a: 1.5, b: 7340032000000001, c: Infinity }) },
      hash: { value: { größe: Uint8Array.of(254), 1: '2' } },
      list: { value: ['b', 'a'] },
      set: { value: ['7'] },
    })
    expect(warnings).toEqual([])
    expect((await read(cli(['--eval', script, ',', 'sess:*']), { prefix: 'sess:' })).entries).toEqual([{ key: 'ann', ...session }])
    cli(['config', 'set', 'maxmemory', '1gb', 'maxmemory-policy', 'volatile-lru'])
    expect(() => cli(['--eval', script])).toThrow('would evict')
  },
)

it.each([
  [200_000, 300],
  [500, 200_000],
])('an import refuses %d values of %d bytes before a small heap overflows', (count, bytes) => {
  const program = `const { read } = await import('${new URL('files.ts', import.meta.url).href}')
    await read(Buffer.concat(await process.stdin.toArray())).catch((error) => console.log(error.message))`
  const input = Array.from({ length: count }, (_, i) => `{"key":"${i}","type":"string","ttl":9,"value":"${'x'.repeat(bytes)}"}\n`).join('')
  const flags = ['--conditions=@mosaik/source', '--max-old-space-size=96', '--input-type=module', '-e', program]
  expect(String(execFileSync(process.execPath, flags, { input }))).toContain('does not fit into a heap of 96 MiB')
})
