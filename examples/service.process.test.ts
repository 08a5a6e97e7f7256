import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it } from 'vitest'
import { blocks } from '../tools/test/markdown.ts'
import { killAll, type } from '../tools/test/terminal.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { createProject, deploy } from './service/test/project.ts'

afterEach(killAll)

it('the service listens on loopback, and responds as its tutorial shows', { timeout: 90_000 * TIME_FACTOR }, async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-service-'))
  createProject(directory.path)
  deploy(directory.path, 2)
  const env = { HOST: undefined, MOSAIK_MACHINE_DIR: join(directory.path, 'nodes') }
  const run = (line) => type(`cd ${directory.path} && ${line.replace('node ', 'node --conditions=@mosaik/source ')}`, env)
  const [, starts, requests, responses] = blocks
    .filter(({ page }) => page === 'docs/tutorials/service.md')
    .map(({ code }) => code.trim().split('\n'))

  const servers = starts.map((line) => run(line.replaceAll(/PORT=\d+/g, 'PORT=0')))
  const urls = await Promise.all(servers.map((server) => server.first(/^listening on (.*)$/m)))
  for (const url of urls) expect(new URL(url).hostname).toBe('127.0.0.1')

  const send = (line) => run(line.replace(/http:\S+:300(\d)/, (_, n) => urls[n - 1])).first(/^.+$/)
  expect(await send(requests[0])).toBe(responses[0])
  // The second server reads its own copy, which gets the order a moment later.
  await expect.poll(() => send(requests[1]), { timeout: 15_000 * TIME_FACTOR }).toBe(responses[1])
  expect(await run('node worker.ts').first(/^mail: (.*)$/m)).toBe('order 1 is confirmed')
  killAll()
  await Promise.all(servers.map(({ ended }) => ended))
})
