import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { sqlHandler } from '../../src/http/index.ts'
import { column, withPods } from '../sql/pods.ts'
import { batch, chain, execute, type Handler, ok, post, token } from './support.ts'

const sql = fc.constantFrom(
  ...[
    'BEGIN',
    'BEGIN',
    'BEGIN READONLY',
    'COMMIT',
    'ROLLBACK',
    'PRAGMA foreign_keys=off',
    'PRAGMA foreign_keys=on',
    'SAVEPOINT s',
    'ROLLBACK TO s',
  ],
  ...[
    'INSERT INTO t VALUES (random())',
    'INSERT INTO t VALUES (1)',
    'SELECT count(*) FROM t',
    'SELECT ?',
    'SELECT 1; COMMIT',
    "SELECT '",
    '',
  ],
)
const id = fc.nat(1)
const condition = fc.oneof(
  fc.constantFrom(null, { type: 'is_autocommit' }, ok(0), { type: 'error', step: 0 }),
  fc.constant({ type: 'or', conds: [{ type: 'not', cond: ok(0) }] }),
)
const texts = fc.array(sql, { maxLength: 5 })
const request = fc.oneof(
  sql.map((text) => execute(text)),
  sql.map((text) => execute(text, { args: [{ type: 'integer', value: '7' }] })),
  id.map((n) => ({ type: 'execute', stmt: { sql_id: n } })),
  texts.map((all) => batch(chain(...all))),
  fc.array(fc.record({ stmt: fc.record({ sql }), condition }), { maxLength: 4 }).map((steps) => batch([...chain('BEGIN'), ...steps])),
  texts.map((all) => ({ type: 'sequence', sql: all.join(';') })),
  fc.record({ type: fc.constantFrom('describe', 'store_sql'), sql, sql_id: fc.option(id) }),
  fc.record({ type: fc.constantFrom('close', 'close_sql', 'get_autocommit'), sql_id: id }),
)
const damage = fc.option(fc.record({ kind: fc.constantFrom('cut', 'byte', 'value', 'repeat'), at: fc.nat(), value: fc.jsonValue() }), {
  freq: 2,
})
const exchange = fc.record({ node: fc.nat(3), requests: fc.array(request, { maxLength: 3 }), damage })

/** Replaces the `at`-th value within the requests. */
function withValue(requests: unknown, at: number, value: unknown): unknown {
  let count = 0
  JSON.stringify(requests, (_, each) => (count++, each))
  let left = at % count
  return JSON.parse(JSON.stringify(requests, (_, each) => (left-- === 0 ? value : each)))
}

function bodyOf(baton: string | null, { requests, damage: harm }: typeof exchange extends fc.Arbitrary<infer T> ? T : never): Buffer {
  const bytes = Buffer.from(
    JSON.stringify({ baton, requests: harm?.kind === 'value' ? withValue(requests, harm.at, harm.value) : requests }),
  )
  if (harm?.kind === 'byte') bytes[harm.at % bytes.length] = harm.at % 251
  return harm?.kind === 'cut' ? bytes.subarray(0, harm.at % bytes.length) : bytes
}

it('valid and damaged requests get a response, and a closed stream leaves no transaction', { tags: ['slow'] }, () =>
  withPods(async ({ start, world, wait, logged }) => {
    const pods = await start()
    const handlers = pods.map((pod) => sqlHandler(pod.sql, { token }))
    const client = pods[0]!.sql
    await client.execute('CREATE TABLE t (v UNIQUE)')
    await wait(5_000)
    const statuses = new Set<number>()
    const property = fc.property(fc.array(exchange, { minLength: 1, maxLength: 6 }), async (exchanges) => {
      const batons: (string | null)[] = [null]
      for (const one of exchanges) {
        const baton = batons.at(one.damage?.kind === 'repeat' ? -2 : -1) ?? null
        const reply = await post(handlers[one.node] as Handler, bodyOf(baton, one))
        statuses.add(reply.status)
        expect(reply.status === 200 ? reply.results : reply.code).toEqual(reply.status === 200 ? expect.any(Array) : 'MALFORMED_REQUEST')
        expect(JSON.stringify(reply)).not.toContain('INTERNAL_ERROR')
        if (one.damage === null && reply.status === 200) expect(reply.results).toHaveLength(one.requests.length)
        if (reply.status === 200) batons.push(reply.baton)
      }
      // A damaged or repeated baton may have begun a second stream.
      const lastOfEach = new Map(batons.map((baton) => [baton?.split('.')[1], baton]))
      for (const baton of lastOfEach.values()) await post(handlers[0] as Handler, { baton, requests: [{ type: 'close' }] })
      const began = world.clock.monotonic()
      await client.execute('DELETE FROM t')
      expect(world.clock.monotonic() - began).toBeLessThan(500)
    })
    await fc.assert(property, { numRuns: sized(200, 5_000) })
    expect(statuses).toEqual(new Set([200, 400]))
    expect(await column(client, 'SELECT count(*) FROM t')).toEqual([0])
    // That second stream evicts the transaction of the first, if it writes.
    expect(logged.filter((line) => !line.includes('loses its turn'))).toEqual([])
  }),
)
