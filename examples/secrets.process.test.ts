/** The manual's commands for a service whose database has a secret. The program is 'apps/mosaik/src/main.ts'. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, defineMap, defineWorkQueue, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { sqlHandler } from '@mosaik/sqlite/http'
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest'
import { blocks } from '../tools/test/markdown.ts'
import { canRun } from '../tools/test/prerequisite.ts'
import { killAll, type } from '../tools/test/terminal.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { root } from '../tools/test/workspace.ts'

vi.setConfig({ testTimeout: 100_000 * TIME_FACTOR, hookTimeout: 20_000 * TIME_FACTOR })

const NETWORK_SECRET = 'ab'.repeat(32)
const SECRET = { MOSAIK_CLI_COLLECTION_SECRET: 'shop secret' }
const SCRATCH = { ...SECRET, MOSAIK_ZERO_CONFIG: 'machine' }
const missingCurl = spawnSync('curl', ['--version']).error && 'curl is not installed'
const directory = mkdtempSync(join(tmpdir(), 'mosaik-'))
let network, sql, status, mails, service

const blockWith = (page, text) => blocks.find((block) => block.page === page && block.code.includes(text)).code.trim()

function inTerminal(script, variables = {}) {
  const env = {
    XDG_CONFIG_HOME: directory,
    MOSAIK_MACHINE_DIR: directory,
    MOSAIK_LISTEN: '127.0.0.1:0',
    MOSAIK_ZERO_CONFIG: 'off',
    NODE_OPTIONS: `${process.env.NODE_OPTIONS} --conditions=@mosaik/source`,
  }
  const commands = script.replaceAll('npx mosaik', `node ${root}/apps/mosaik/src/main.ts`)
  return type(`set -e; cd ${directory}; exec 2>&1; ${commands}`, { ...env, ...variables })
}

const printedBy = (script, variables) => inTerminal(`${script}\necho; echo succeeded`, variables).first(/^([^]*)^succeeded$/m)

beforeAll(async () => {
  const local = { listen: ['127.0.0.1:0'], zeroConfig: 'off', logger: false }
  network = await createNetwork('shop', { ...local, secret: NETWORK_SECRET, dataDir: join(directory, 'data'), replicas: 1 })
  service = { ...SECRET, MOSAIK_NETWORK_ID: 'shop', MOSAIK_BOOTSTRAP: network.local.addresses[0], MOSAIK_NETWORK_SECRET: NETWORK_SECRET }
  const db = network.database('shop', { secret: 'shop secret' })
  sql = openSql(network, { key: groupKey('shop key') })
  status = db.writer(defineMap('status'))
  mails = db.writer(defineWorkQueue('mails'))
  await sql.executeMultiple("CREATE TABLE orders (item); INSERT INTO orders VALUES ('hat')")
  await Promise.all([status.set('order-7', 'paid'), status.set('order-8', 'paid'), mails.add('hello')])
})

afterEach(killAll)

afterAll(async () => {
  await network.close()
  rmSync(directory, { recursive: true, maxRetries: 10 })
})

it("the analyst of 'docs/security.md' reads with the two read keys", async () => {
  const keys = await printedBy(blockWith('docs/security.md', 'read-key shop'), { ...SECRET, MOSAIK_CLI_GROUP_SECRET: 'shop key' })
  const [first, second] = keys.match(/^mosaik-read-\S+/gm)
  const values = { address: service.MOSAIK_BOOTSTRAP, 'network secret': NETWORK_SECRET, 'first read key': first, 'second read key': second }
  const script = blockWith('docs/security.md', '<address>').replaceAll(/<(.*?)>/g, (_, name) => values[name])
  expect(await printedBy(script)).toMatch(/hat[^]*"order-7"[^]*waiting\s+1/)
})

it('group and ls databases show both ids of a database with a secret', async () => {
  const printed = await printedBy('npx mosaik group shop\nnpx mosaik ls databases', service)
  const [, group, database] = /^(\w{10}) is the id of the group; .* as (\w{10})$/m.exec(printed)
  expect(printed).toMatch(new RegExp(`^${database} +database .* group ${group}`, 'm'))
})

it.runIf(canRun('the request with curl', missingCurl))("the request of 'docs/tutorials/sqlite-http.md' returns the rows", async () => {
  const token = 'the-token-of-this-test'
  await using server = createServer(sqlHandler(sql, { token })).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const request = blockWith('docs/tutorials/sqlite-http.md', 'curl').replace('8083', server.address().port)
  const { results } = JSON.parse(await printedBy(request, { MOSAIK_SQL_TOKEN: token }))
  expect(results[0].response.result.rows).toEqual([[{ type: 'text', value: 'hat' }]])
})

it("the commands of 'docs/backup.md' recover one entry, and keep the later writes", async () => {
  const archiver = inTerminal('npx mosaik backup archive --follow --only shop', service)
  await archiver.first(/is saved to archive every second$/m)
  archiver.interrupt()
  await archiver.ended
  await Promise.all([status.delete('order-7'), status.set('order-8', 'sent'), mails.add('later')])

  const scratch = inTerminal(blockWith('docs/backup.md', 'serve shop --network-id scratch').replace('<that time>', 'latest'), SCRATCH)
  await scratch.first(/^Serving shop/m)
  await scratch.first(/replayed up to #\d+; not compared with the replicas/)
  await printedBy(blockWith('docs/backup.md', 'export old.jsonl'), SCRATCH)
  scratch.interrupt()
  await printedBy(blockWith('docs/backup.md', 'import lost.jsonl'), service)
  expect([await status.fetch('order-7'), await status.fetch('order-8')]).toEqual(['paid', 'sent'])

  const replaced = await printedBy('npx mosaik restore before.gz --replace', service)
  expect(replaced).toContain('1 entry, emptied (2 removed) and then refilled (1 written)')
  expect(replaced).toContain('2 entries, 1 written, 0 removed')
})
