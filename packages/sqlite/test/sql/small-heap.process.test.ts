/** A full heap ends its process, so each program here has one of its own. */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'

const START = `
  import { openTestSql } from '@mosaik/sqlite/testing'
  import { sqlHandler } from '@mosaik/sqlite/http'
  import { execute, streamOn, token } from '../http/support.ts'
  const counted = (count, values) =>
    'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ' + count + ') SELECT ' + values + ' FROM n'
  const columns = (count) => Array.from({ length: count }, (_, i) => 'i AS c' + i).join()
  const outcome = (call) => call.then((result) => result?.rows?.length ?? 'ok', (error) => error.code)
  const seen = []`

function seenBy(heapMib, program) {
  const flags = [`--max-old-space-size=${heapMib}`, '--conditions=@mosaik/source', '--input-type=module']
  const text = `${START}\n${program}\nconsole.log(JSON.stringify(seen))`
  const { status, stdout, stderr } = spawnSync(process.execPath, [...flags, '-e', text], { cwd: import.meta.dirname, encoding: 'utf8' })
  expect(status, stderr).toBe(0)
  return JSON.parse(stdout)
}

it('refuses rows whose cells fit into the heap, but not their objects', () => {
  const program = `
    for (const [intMode, count, width] of [['number', 400_000, 8], ['bigint', 800_000, 1], ['string', 20_000, 200], ['number', 30_000, 8]])
      seen.push(await outcome(openTestSql({ intMode }).execute(counted(count, columns(width)))))`
  expect(seenBy(160, program)).toEqual(['SQLITE_TOOBIG', 'SQLITE_TOOBIG', 'SQLITE_TOOBIG', 30_000])
})

it('returns rows beyond a quarter of the heap while it has room, and refuses them once the program keeps too many', () => {
  const program = `
    const sql = openTestSql()
    const kept = []
    while (seen.at(-1) !== 'SQLITE_TOOBIG') {
      kept.push(sql.execute(counted(300_000, columns(8))))
      seen.push(await outcome(kept.at(-1)))
    }`
  expect(seenBy(512, program)[0]).toBe(300_000)
})

it('does not commit a write whose rows were refused', () => {
  const program = `
    const sql = openTestSql()
    await sql.execute('CREATE TABLE t (i)')
    const write = 'INSERT INTO t ' + counted(20_000, 'i') + ' RETURNING ' + columns(200)
    seen.push(await outcome(sql.execute(write)))
    const tx = await sql.transaction()
    seen.push(await outcome(tx.execute(write)), await outcome(tx.execute('SELECT * FROM t')))
    await tx.execute('INSERT INTO t VALUES (1)')
    await tx.commit()
    seen.push(await outcome(sql.execute('SELECT * FROM t')))`
  expect(seenBy(160, program)).toEqual(['SQLITE_TOOBIG', 'SQLITE_TOOBIG', 0, 1])
})

it('refuses a large result and a large script over HTTP', () => {
  const program = `
    const stream = streamOn(sqlHandler(openTestSql(), { token }))
    seen.push(...(await stream.send(counted(350_000, columns(8)), 'CREATE TABLE t (i)')))
    const sql = 'END;'.repeat(3_500_000)
    for (const request of [execute(sql), { type: 'sequence', sql }, { type: 'describe', sql }]) seen.push(...(await stream.send(request)))
    seen.push(...(await stream.send('BEGIN', 'INSERT INTO t VALUES (1)', sql, 'COMMIT')).slice(2))`
  expect(seenBy(160, program)).toEqual(['RESPONSE_TOO_LARGE', 'ok', ...Array(5).fill('SQLITE_TOOBIG')])
})

it('refuses a script that is too long, or that has too many statements, in each kind of call', () => {
  const program = `
    const sql = openTestSql()
    const tx = await sql.transaction()
    for (const [one, count] of [["INSERT INTO t VALUES ('Hauptstrasse 17');", 1_000_000], ['END;', 3_500_000]]) {
      const script = one.repeat(count)
      for (const call of [() => sql.executeMultiple(script), () => sql.migrate([script]), () => sql.execute(script), () => tx.executeMultiple(script)])
        seen.push(await outcome(call()))
    }
    tx.close()
    seen.push(await outcome(sql.batch(Array(2_000_000).fill('SELECT 1'))))`
  expect(seenBy(160, program)).toEqual(Array(9).fill('SQLITE_TOOBIG'))
})

it('counts the result of each statement in a call of many small reads', () => {
  expect(seenBy(192, "seen.push(await outcome(openTestSql().executeMultiple('SELECT 1;'.repeat(330_000))))")).toEqual(['SQLITE_TOOBIG'])
})
