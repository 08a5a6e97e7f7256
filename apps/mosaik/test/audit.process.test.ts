/** Shows the audit trail with default settings, in real processes. `commands/audit.test.ts` covers the other commands. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { createNetwork, defineMap, randomId } from '@mosaik/node'
import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { cookieFor } from './ui/login.ts'
import { LISTEN, processesOf } from './ui/processes.ts'

const MOSAIK = new URL('../src/main.ts', import.meta.url)
const TOKEN = 'the-token-of-the-test'
const run = promisify(execFile)

it(
  'a replica logs a backup, a restore, an archiver, an edit on the page and a wrong token',
  { timeout: 60_000 * TIME_FACTOR },
  async () => {
    using home = mkdtempDisposableSync(join(tmpdir(), 'mosaik-audit-'))
    const name = randomId()
    await using app = await createNetwork(name, { listen: [LISTEN], client: true, logger: false })
    await using processes = processesOf(name, app.local.addresses)
    const env = { MOSAIK_DATA_DIR: join(home.path, 'data'), MOSAIK_REPLICAS: '1', MOSAIK_SQL_TOKEN: TOKEN, DEBUG: '' }
    const { child, event } = await processes.start(MOSAIK, ['serve', 'shop', '--sql', '0', '--group-secret', 'sesame'], 'sql', env)
    let log = ''
    child.stderr.on('data', (data) => (log += data))
    const stock = app.database('shop').writer(defineMap('stock'))
    await stock.set('bolts', 1)

    const file = join(home.path, 'shop.backup')
    const flags = ['--network-id', name, '--peers', app.local.addresses[0], '--group-secret', 'sesame', '--node-label', 'ann']
    const mosaik = (...words) => run(process.execPath, ['--conditions=@mosaik/source', fileURLToPath(MOSAIK), ...words, ...flags])
    await mosaik('backup', file)
    await mosaik('restore', file, '--replace')

    const archiver = mosaik('backup', join(home.path, 'history'), '--follow')
    await expect.poll(() => log.split('audit="archiver"').length - 1, { timeout: 10_000 * TIME_FACTOR }).toBe(2)
    archiver.child.kill('SIGTERM')
    await archiver

    const { url } = await processes.startUi()
    const edit = { group: `${stock.group.id}-${stock.id}`, old: [], put: { key: '"nuts"', value: '2' } }
    const headers = { 'content-type': 'application/json', origin: new URL(url).origin, ...cookieFor(url) }
    const post = async () => (await fetch(new URL('/api/edit', url), { method: 'POST', headers, body: JSON.stringify(edit) })).text()
    await expect.poll(post, { timeout: 10_000 * TIME_FACTOR }).toContain('version')

    expect((await fetch(`${event.sql}/v3/pipeline`, { method: 'POST', headers: { authorization: 'Bearer guess' } })).status).toBe(401)
    while (!log.includes('refused token')) await once(child.stderr, 'data')
    const lines = log.split('\n').filter((line) => line.includes('mosaik:audit'))
    const events = lines.map((line) => /audit="(.*?)"/.exec(line)[1])
    expect(events).toEqual(['backup', 'backup', 'restore', 'restore', 'archiver', 'archiver', 'page set', 'refused token'])
    expect(lines[0]).toMatch(/ name="shop" peer=\w+ label="ann"$/)
    expect(lines.at(-1)).toMatch(/ address="127.0.0.1"$/)
    expect(log).not.toMatch(/bolts|nuts|sesame|guess/)
  },
)

it.each([
  ['', 1],
  ['mosaik*', 1],
  ['-mosaik:audit', 0],
])("the library's default logger with DEBUG=%j prints %d lines of the trail to stderr", async (DEBUG, count) => {
  const logger = new URL('../../../packages/core/src/system/logger.ts', import.meta.url)
  const program = `(await import('${logger}')).systemLogger.forComponent('mosaik:audit').info('%s', 'audit="backup"')`
  const { stdout, stderr } = await run(process.execPath, ['--input-type=module', '-e', program], { env: { ...process.env, DEBUG } })
  expect([stdout, stderr.split('mosaik:audit audit="backup"').length - 1]).toEqual(['', count])
})
