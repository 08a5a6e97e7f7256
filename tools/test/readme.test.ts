import { join } from 'node:path'
import { expect, it } from 'vitest'
import { read, root } from './workspace.ts'

/** The rows of the README's speed table: the operation, its conditions, the peer, and its row in bench/README.md. */
const ROWS = [
  ['streamed objects', 'one producer, one consumer', 'NATS, with plain bytes', 'stream of objects, 1 → 1 ÷ NATS'],
  ['function calls', '256 bytes between two processes', 'NATS, through its server', 'calls, 64 in flight ÷ NATS'],
  ['function calls', 'the same', '`@grpc/grpc-js`', 'calls, 64 in flight ÷ gRPC'],
  ['Map writes', 'synced to disk, called at all replicas', 'etcd', '`set` on disk ÷ etcd'],
  ['Map writes', 'the same', 'Redis, with `WAIT 1`', '`set` on disk ÷ Redis + 2'],
  ['Map transactions', 'in memory; a read, a write and a job', 'Redis, with `WAIT 1`', 'transactions in memory ÷ Redis + 2'],
  ['SQL inserts', '1 kB with Drizzle, synced to disk', 'PostgreSQL', 'inserts of 1 kB, 64 callers ÷ PostgreSQL'],
  ['SQL inserts', 'the same, one call at a time', 'PostgreSQL', 'inserts of 1 kB, one caller ÷ PostgreSQL'],
  [
    'SQL transactions',
    'five statements, serializable, by default',
    'PostgreSQL, read committed',
    'transactions of five statements, 64 callers ÷ PostgreSQL',
  ],
  [
    'SQL transactions',
    'the same, with the option `shareCommits`',
    'PostgreSQL, read committed',
    'transactions of five statements, 64 callers, with `shareCommits` ÷ PostgreSQL',
  ],
]

/** Spells a rate such as `18.7 k/s` as `18 700`. */
function plain(rate: string): string {
  const [, number, unit] = /^([\d.]+) ?([kM]?)\/s$/.exec(rate)
  const perSecond = Number(number) * { '': 1, k: 1e3, M: 1e6 }[unit]
  return perSecond.toLocaleString('en', { maximumSignificantDigits: 3 }).replaceAll(',', ' ')
}

it('the README has the rates of bench/README.md; `pnpm test tools/test/readme -u` copies them', async () => {
  const measured = read('bench/README.md').split('\n')
  const rows = ROWS.map(([operation, conditions, peer, name]) => {
    const row = measured.find((line) => line.startsWith(`| ${name} |`))
    expect(row, name).toBeDefined()
    const [, ours, theirs] = row.split(' | ')
    return `| ${operation} | ${conditions} | ${plain(ours)} | ${peer} | ${plain(theirs)} |\n`
  })
  const table = /(?<=^\| operation \|.*\n.*\n)(?:\|.*\n)*/m
  expect(read('README.md')).toMatch(table)
  await expect(read('README.md').replace(table, rows.join(''))).toMatchFileSnapshot(join(root, 'README.md'))
})
