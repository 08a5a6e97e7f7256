import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import modules from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { manifest, read } from '../../../tools/test/workspace.ts'
import { checkLibrary, OLDEST_VERSIONS } from '../src/shared/library-version.ts'

function install(version) {
  const directory = mkdtempSync(join(tmpdir(), 'mosaik-library-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ version }))
  vi.spyOn(modules, 'findPackageJSON').mockReturnValue(join(directory, 'package.json'))
}

it('the package installs beside any version, and the manual names the oldest that is served', () => {
  for (const [name, range] of Object.entries(manifest('.').peerDependencies)) {
    expect(range).toBe('*')
    expect(read('docs/adapters/README.md')).toMatch(new RegExp(`${name} \\| .[>=^]+${OLDEST_VERSIONS[name]}`))
  }
})

it.each([
  ['bullmq', '5.58.0', async () => (await import('../src/bullmq.ts')).bullmqBackend(new Promise(() => {}))],
  ['graphql-subscriptions', '1.0.0', () => import('../src/graphql-subscriptions.ts')],
  ['rate-limiter-flexible', '0.24.0', () => import('../src/rate-limiter-flexible.ts')],
  ['socket.io-adapter', '2.3.3', () => import('../src/socket.io.ts')],
])('the adapter refuses %s %s', { tags: ['slow'] }, async (name, version, use) => {
  install(version)
  await expect(use()).rejects.toMatchObject({ code: 'ERR_UNSUPPORTED', message: expect.stringContaining(`${name} ${version}`) })
})

it.each(['2.5.4', '2.10.0', '10.0.0-beta.1', undefined])('accepts socket.io-adapter %s', (version) => {
  install(version)
  expect(() => checkLibrary('socket.io-adapter')).not.toThrow()
})
