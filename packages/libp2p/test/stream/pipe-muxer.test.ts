import { expect, test, vi } from 'vitest'
import { PipeMuxer, type PipeMuxerInit } from '../../src/stream/pipe-muxer.ts'

test("early streams are not delivered while libp2p's connection is being constructed, before it is behind the gate", async () => {
  const accept = vi.fn<() => void>()
  const muxer = new PipeMuxer({ source: { accept }, connection: new EventTarget() } as unknown as PipeMuxerInit)
  muxer.addEventListener('stream', () => {})
  expect(accept).not.toHaveBeenCalled()
  await Promise.resolve()
  expect(accept).toHaveBeenCalledOnce()
})
