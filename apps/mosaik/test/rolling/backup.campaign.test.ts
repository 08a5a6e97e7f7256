import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createNetwork, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { expect, it, onTestFinished } from 'vitest'
import { temporary } from '../../../../packages/sqlite/test/support.ts'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { MOSAIK, PLACES, Shop } from './shop.ts'

const KEY = { MOSAIK_CLI_GROUP_SECRET: 'shop key' }
const WITH_SQL = { ...KEY, MOSAIK_CLI_SQL: '127.0.0.1:0', MOSAIK_SQL_TOKEN: 'a token that no client of this test uses' }
const CRON_JOB = readFileSync(join(import.meta.dirname, '../../../../examples/tutorials/sqlite/kubernetes/backup.yaml'), 'utf8')
const SCRIPT = /- \|\n(.*?)\n\s+resources:/s.exec(CRON_JOB)[1]

it("the manual's scheduled backup does not fail during three rolling restarts under load", { timeout: 150_000 * TIME_FACTOR }, async () => {
  const shop = new Shop()
  onTestFinished(() => shop.close())
  for (const place of PLACES) await shop.startReplica(place, undefined, WITH_SQL)
  await shop.ready()
  for (const n of [0, 1]) await shop.startClient(`client-${n}`, n === 0)
  for (const { process } of shop.clients) process.say('start')
  await using network = await createNetwork(shop.env.MOSAIK_NETWORK_ID, { env: shop.env, client: true, logger: false })
  const sql = openSql(network, { key: groupKey(KEY.MOSAIK_CLI_GROUP_SECRET) })
  await sql.execute('CREATE TABLE orders (picture)')
  await shop.works()

  const bin = temporary()
  const cwd = join(bin, 'backups')
  mkdirSync(cwd)
  writeFileSync(join(bin, 'mosaik'), `#!/bin/sh\nexec '${[process.execPath, ...MOSAIK].join("' '")}' "$@"\n`, { mode: 0o700 })
  const outputs = []
  const failures = []
  async function backUp() {
    const env = { ...shop.env, ...KEY, PATH: `${bin}:${process.env['PATH']}`, XDG_CONFIG_HOME: bin }
    await promisify(execFile)('sh', ['-ec', SCRIPT], { cwd, env }).then(
      ({ stderr }) => outputs.push(stderr),
      ({ stderr }) => failures.push(stderr),
    )
  }
  let isRolling = true
  async function repeat(step) {
    do await step()
    while (isRolling)
  }
  async function roll() {
    for (const place of [...PLACES, ...PLACES, ...PLACES]) {
      await shop.stopReplica(place)
      await shop.startReplica(place, undefined, WITH_SQL)
      await shop.ready()
      await shop.works()
    }
  }
  await Promise.all([
    roll().finally(() => (isRolling = false)),
    repeat(backUp),
    repeat(() => sql.execute('INSERT INTO orders VALUES (zeroblob(5000))')),
  ])
  expect(failures).toEqual([])
  for (const output of outputs) expect(output).toMatch(/collections and 1 group saved/)
})
