import { createMetrics, type Link } from '@mosaik/core'
import { expect, test } from 'vitest'
import { BondMetrics } from '../../src/bond/driver/metrics.ts'
import { type BeatSource, Transmitter } from '../../src/bond/driver/transmitter.ts'
import { decodeFrame } from '../../src/bond/wire/frames.ts'
import { allocateSingleUse } from '../../src/wire/frame-pool.ts'

test('the heartbeat source learns when a heartbeat overtakes control frames of the bond, so that it can hold statuses back', () => {
  const sent: string[] = []
  const link = { send: (bytes: Uint8Array) => sent.push(decodeFrame(bytes).type) > 100 } as unknown as Link
  const due: number[] = []
  const told: boolean[] = []
  const next: BeatSource['next'] = (isCaughtUp) => {
    const sequence = due.shift()
    if (sequence === undefined) return undefined
    told.push(isCaughtUp)
    return { type: 'beat', sequence, ack: 0, statuses: [] }
  }
  const transmitter = new Transmitter(link, new BondMetrics(createMetrics(), 'one'), { next, sentData: () => {} })
  transmitter.own({ type: 'standing', n: 1, observer: false }) // After this frame the link is full.
  transmitter.own({ type: 'up', n: 2, hello: new Uint8Array(0) })
  due.push(1)
  transmitter.drained()
  transmitter.drained()
  due.push(2)
  transmitter.drained()
  expect(sent).toEqual(['standing', 'beat', 'up', 'beat'])
  expect(told).toEqual([false, true])
})

test('the memory of a single-use frame is reused only after its last piece is sent, and that of other frames never', () => {
  const received: Uint8Array[] = []
  const send = (bytes: Uint8Array): boolean => {
    const frame = decodeFrame(bytes)
    if ('payload' in frame) received.push(Uint8Array.from(frame.payload))
    return false // The link is full after each piece.
  }
  const beats = { next: () => undefined, sentData: () => {} }
  const transmitter = new Transmitter({ send } as unknown as Link, new BondMetrics(createMetrics(), 'one'), beats)
  transmitter.open(1)
  const size = 3 * 64 * 1024
  const [singleUse, ordinary] = [allocateSingleUse(size).fill(1), Buffer.alloc(size, 2)]
  for (const frame of [singleUse, ordinary]) transmitter.push(1, frame, true)
  const reused = Array.from({ length: 6 }, () => {
    const { buffer } = allocateSingleUse(size).fill(9)
    transmitter.drained()
    return buffer === singleUse.buffer || buffer === ordinary.buffer
  })
  expect(reused).toEqual([false, false, true, false, false, false])
  expect(Buffer.concat(received).equals(Buffer.concat([Buffer.alloc(size, 1), Buffer.alloc(size, 2)]))).toBe(true)
})
