/** Runs the service under pm2, reloads it to a new release under load, and prints what its clients saw. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { checkLogins, checkRateLimit, checkReports, eventually, Load, send } from './load.ts'
import type { Orders } from './load.ts'
import { createProject, deploy, ROOT } from './project.ts'

const URL = 'http://127.0.0.1:3000'
const [directory = ''] = process.argv.slice(2)
const env = {
  ...process.env,
  NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --conditions=@mosaik/source`,
  PM2_HOME: join(directory, 'pm2'),
  PM2_DISABLE_VERSION_CHECK: 'true',
}
// The timeout is below `listen_timeout`, so a process that pm2 gives up on fails the test.
const run = async (command: string, ...words: string[]): Promise<string> =>
  (await promisify(execFile)(command, words, { cwd: directory, env, timeout: 100_000 })).stdout
const pm2 = (...words: string[]): Promise<string> => run(process.execPath, join(ROOT, 'node_modules/pm2/bin/pm2'), ...words)
const pids = async (): Promise<string[]> => (await pm2('pid', 'shop')).trim().split('\n')
const log = (): string[] =>
  readdirSync(join(env.PM2_HOME, 'logs'))
    .map((name) => readFileSync(join(env.PM2_HOME, 'logs', name), 'utf8'))
    .filter((text) => text !== '')

const load = new Load(() => URL)
try {
  await run('ip', 'link', 'set', 'lo', 'up')
  createProject(directory)
  deploy(directory, 1)
  await pm2('start', 'ecosystem.config.cjs')
  await eventually(() => send('GET', `${URL}/orders`))
  await load.during('start', () => load.start())
  await eventually(async () => checkReports(log().join('')))
  const before = await pids()
  deploy(directory, 2)
  await load.during('reload', () => pm2('reload', 'shop'))
  await load.stop()
  assert.equal(new Set([...before, ...(await pids())]).size, 6, 'three new processes have replaced the old ones')
  let acknowledged = 0
  // pm2 hands connections to the three processes in turn.
  for (let replica = 0; replica < 3; replica++) {
    const orders = JSON.parse(await send('GET', `${URL}/orders`)) as Orders
    assert.equal(orders['order-1']?.priority, 0, 'an order of release 1 has the default of the new field')
    acknowledged = load.check(orders)
  }
  await eventually(async () => load.checkMails(log().join('')))
  await checkRateLimit(() => URL)
  await checkLogins(() => URL)
  await send('GET', 'http://[::1]:3000/orders')
  for (const port of [9090, 9091, 9092, 9190]) await send('GET', `http://127.0.0.1:${port}/metrics`)
  await pm2('kill')
  console.log(JSON.stringify({ acknowledged, steps: load.steps, log: log() }))
} catch (error) {
  console.error(error, load.steps, log().join(''))
  process.exit(1)
}
