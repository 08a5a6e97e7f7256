import { silentLogger } from '@mosaik/core'
import { linkSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { createEndpoint } from '../../src/index.ts'

let directory = ''
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'sockets-'))))
afterEach(() => rmSync(directory, { recursive: true }))

const path = (): string => join(directory, 'node.sock')
const start = (): ReturnType<typeof createEndpoint> =>
  createEndpoint('sockets', { listen: [`/unix/${encodeURIComponent(path())}`], logger: silentLogger })

test('the socket file of a process that was killed is replaced', async () => {
  const server = createServer().listen(join(directory, 'other.sock'))
  await once(server, 'listening')
  linkSync(join(directory, 'other.sock'), path()) // The link outlives the server, like the socket file of a killed process.
  await new Promise((closed) => server.close(closed))
  await using node = await start()
  expect(node.addresses).toHaveLength(1)
})

test('a socket in use is left alone', async () => {
  await using first = await start()
  await expect(start()).rejects.toMatchObject({ code: 'ERR_LISTEN', message: expect.stringContaining(encodeURIComponent(path())) })
  await using dialer = await createEndpoint('sockets', { listen: [], logger: silentLogger })
  expect(await dialer.connect(first.addresses[0] as string)).toBe(first.id)
})

test('a file that is not a socket is left alone', async () => {
  writeFileSync(path(), 'a letter')
  await expect(start()).rejects.toMatchObject({ code: 'ERR_LISTEN' })
  expect(readFileSync(path(), 'utf8')).toBe('a letter')
})
