import { once } from 'node:events'
import { Readable } from 'node:stream'
import { expect, test } from 'vitest'
import { readChunks } from '../../src/transport/tls/connection.ts'

test('chunks arrive in order, whether the socket had buffered them or not, and the end follows', async () => {
  const socket = new Readable({ read: () => {} })
  const chunks: string[] = []
  let events = 0
  socket.push(Buffer.from('a'))
  readChunks(socket, (chunk) => void chunks.push(chunk.toString()))
  socket.on('data', () => events++)
  socket.push(Buffer.from('b'))
  await once(socket, 'resume')
  expect(chunks.join('')).toBe('ab')
  const before = events
  socket.push(Buffer.from('c'))
  expect([chunks.join(''), events]).toEqual(['abc', before])
  socket.push(null)
  await once(socket, 'end')
})
