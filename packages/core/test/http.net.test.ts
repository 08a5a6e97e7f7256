import { createServer } from 'node:http'
import type { RequestListener, Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { systemHttp } from '@mosaik/core/system'
import { afterEach, expect, it } from 'vitest'

const servers: Server[] = []
afterEach(() => {
  for (const server of servers.splice(0)) server.close().closeAllConnections()
})

async function serve(answer: RequestListener): Promise<string> {
  const server = createServer(answer)
  servers.push(server)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/a?b=c`
}

it('resolves with a response of any status', async () => {
  const url = await serve((request, response) => response.writeHead(404, { 'x-path': request.url }).end('nothing'))
  const answer = await systemHttp.get(url)
  expect([answer.status, answer.header('X-Path'), answer.header('x-other'), Buffer.from(answer.body).toString()]).toEqual([
    404,
    '/a?b=c',
    undefined,
    'nothing',
  ])
})

it.each<[string, RequestListener, string]>([
  ['a redirect', (_, response) => response.writeHead(302, { location: 'http://elsewhere/' }).end(), 'redirects to http://elsewhere/'],
  ['more than it takes', (_, response) => response.end(Buffer.alloc(101)), 'more than 100 bytes'],
  ['silence', () => {}, 'did not answer within 50 ms'],
  ['half an answer', (_, response) => void response.writeHead(200, { 'content-length': 50 }).write('half'), 'did not answer within 50 ms'],
])('rejects with ERR_UNREACHABLE: %s', async (_, answer, message) => {
  const options = { maxBytes: 100, ...(message.includes('50 ms') && { timeout: 50 }) }
  await expect(systemHttp.get(await serve(answer), options)).rejects.toMatchObject({
    code: 'ERR_UNREACHABLE',
    message: expect.stringContaining(message) as string,
  })
})

it('follows a redirect if it is asked to', async () => {
  const url = await serve((request, response) =>
    request.url === '/moved' ? response.end('here') : response.writeHead(302, { location: '/moved' }).end(),
  )
  expect(Buffer.from((await systemHttp.get(url, { followRedirects: true })).body).toString()).toBe('here')
})

it('rejects when no server listens, and with the reason of its signal', async () => {
  const url = await serve(() => {})
  const controller = new AbortController()
  const asked = systemHttp.get(url, { signal: controller.signal })
  controller.abort(new Error('enough'))
  await expect(asked).rejects.toThrow('enough')
  for (const server of servers.splice(0)) {
    server.closeAllConnections()
    await new Promise((resolve) => server.close(resolve))
  }
  await expect(systemHttp.get(url)).rejects.toMatchObject({
    code: 'ERR_UNREACHABLE',
    message: expect.stringContaining('cannot be reached') as string,
  })
})
