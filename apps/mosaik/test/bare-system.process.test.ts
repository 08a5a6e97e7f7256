/** Programs start on a system that lacks what their options do not need. */
import { spawnSync } from 'node:child_process'
import type { SpawnSyncReturns } from 'node:child_process'
import { mkdtempDisposableSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'

const APPS = join(import.meta.dirname, '../..')

/** These calls throw for a user id without an account, and in a sandbox without AF_NETLINK. */
const BARE = `
  import os from 'node:os'
  import module from 'node:module'
  for (const name of ['homedir', 'userInfo', 'networkInterfaces']) os[name] = () => { throw new Error(name + ' is not available') }
  module.syncBuiltinESMExports()`

function run(app: string, command: string, env: NodeJS.ProcessEnv = {}): SpawnSyncReturns<string> {
  const node = ['--conditions=@mosaik/source', `--import=data:text/javascript,${encodeURIComponent(BARE)}`]
  return spawnSync(process.execPath, [...node, join(APPS, app, 'src/main.ts'), ...command.split(' ')], {
    env: { ...process.env, HOME: undefined, XDG_CONFIG_HOME: undefined, ...env },
    encoding: 'utf8',
    timeout: 20_000 * TIME_FACTOR,
  })
}

it.each(readdirSync(APPS))('%s prints its version', (app) => {
  expect(run(app, '--version')).toMatchObject({ status: 0, stderr: '' })
})

it('mosaik runs a command, and accepts a port for --listen', () => {
  expect(run('mosaik', 'dht shop --seconds 0 --listen 4001')).toMatchObject({ status: 0, stderr: '' })
})

it('mosaik says why it cannot save a context', () => {
  expect(run('mosaik', 'context save prod -n shop')).toMatchObject({ status: 2, stderr: expect.stringContaining('no home directory') })
})

it('mosaik needs only XDG_CONFIG_HOME for contexts, and prints their secrets nowhere', () => {
  using config = mkdtempDisposableSync(join(tmpdir(), 'mosaik-config-'))
  for (const command of ['context save prod -n shop --secret sesame', 'context ls']) {
    const { status, stdout, stderr } = run('mosaik', command, { XDG_CONFIG_HOME: config.path })
    expect([status, stdout]).toEqual([0, expect.stringContaining('prod')])
    expect(stdout + stderr).not.toContain('sesame')
  }
})
