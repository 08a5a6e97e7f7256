import { execFile } from 'node:child_process'
import { mkdtempDisposableSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { peerIdOf, secretKey } from '@mosaik/core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { issueCommand } from '../src/commands/issue.ts'
import { number } from '../src/demo/summary.ts'
import { createCluster, sameState, WITHIN } from './clusters.ts'

const MAIN = join(import.meta.dirname, '../src/main.ts')
const MATCHERS = ['matcher-1', 'matcher-2', 'matcher-3']

it('a market rotates its issuer key under load, and a new one starts from its backup', { timeout: WITHIN }, async () => {
  vi.stubEnv('NODE_OPTIONS', `${process.env['NODE_OPTIONS']} --conditions=@mosaik/source`)
  const directory = mkdtempDisposableSync(join(tmpdir(), 'orderbook-'))
  const [first, second] = [createCluster('orderbook-rotation-test'), createCluster('orderbook-restore-test')]
  onTestFinished(async () => {
    await Promise.all([first.kill(), second.kill()])
    vi.unstubAllEnvs()
    directory.remove()
  })
  const path = (name) => join(directory.path, name)
  const save = (name, ...lines) => {
    writeFileSync(path('part'), `\uFEFF${lines.join('\r\n')}\r\n`)
    renameSync(path('part'), path(name))
  }
  const issue = (key, name?) =>
    new Promise((say, reject) => {
      const options = { key: path(key), peer: name && peerIdOf(secretKey(name)), lifetime: '1h' }
      issueCommand.main({ options, output: { say, value() {} } }).catch(reject)
    })
  const flags = (name, keys = 'keys') => ['--secret', name, '--token', path(name), '--issuer-keys', path(keys)]
  const [oldKey, newKey] = [await issue('old'), await issue('new')]
  save('keys', oldKey)
  save('both', '# the observer accepts the matchers throughout', oldKey, '', newKey)
  for (const name of [...MATCHERS, 'trader', 'observer']) save(name, await issue('old', name))

  const address = await first.bootstrap()
  for (const name of MATCHERS) first.start(name, 'matcher', '--check', '--replicas', '3', '--store', path(`${name}.log`), ...flags(name))
  const trader = first.start('trader', 'trader', '--count', '10000000', '--rate', '500', ...flags('trader'))
  const observer = first.start('observer', 'observer', ...flags('observer', 'both'))
  const rotating = [...first.matchers, trader]
  const acknowledged = () => number(trader.lastEvent('status'), 'acknowledged')
  const trading = (from = acknowledged()) => first.until('more orders', () => acknowledged() > from + 200)
  const keys = (count) => first.until(`${count} keys`, () => rotating.every((each) => each.lastEvent('keys')['count'] === count))
  await first.until(
    'fills',
    () => number(observer.lastEvent('status'), 'positions') > 0 && number(observer.lastEvent('status'), 'fills') > 0,
  )

  save('keys', oldKey, newKey)
  await keys(2)
  const tokens = new Set(rotating.map((each) => each.lastEvent('token')['id']))
  for (const name of [...MATCHERS, 'trader', 'backup']) save(name, await issue('new', name))
  await first.until('the new tokens', () => rotating.every((each) => !tokens.has(each.lastEvent('token')['id'])))
  await trading()
  save('keys', newKey)
  await keys(1)
  const isCutOff = () => first.leader?.lastEvent('streams')['observers'] === 0 && observer.lastEvent('status')['leader'] === undefined
  await first.until('the end of the old token', isCutOff)
  await trading()
  const { fills } = observer.lastEvent('status')
  await trading()
  expect(observer.lastEvent('status')['fills']).toBe(fills)

  await Promise.all([trader.leave(), observer.kill()])
  const applied = (event) => number(first.matchers[0].lastEvent(event), 'instructions')
  const node = ['--network-id', 'orderbook-rotation-test', '--peers', address, '--listen', '/ip4/127.0.0.1/udp/0/quic-v1']
  await promisify(execFile)(process.execPath, [MAIN, 'backup', path('market'), ...node, '--zero-config', 'off', ...flags('backup')])
  await first.until('an idle book', () => applied('state') === applied('status'))
  const { time: _, ...state } = await sameState(first, applied('state'))
  expect(state).toMatchObject({ broken: [] })
  expect(state['instructions']).toBeGreaterThanOrEqual(acknowledged())
  await first.kill()

  await second.bootstrap()
  for (const name of MATCHERS) second.start(name, 'matcher', '--check', '--replicas', '3', '--restore', path('market'))
  expect(await sameState(second, state['instructions'])).toMatchObject(state)
})
