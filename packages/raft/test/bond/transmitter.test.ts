import { createMetrics, type Link } from '@mosaik/core'
import { expect, test } from 'vitest'
import { BondMetrics } from '../../src/bond/driver/metrics.ts'
import { type BeatSource, Transmitter } from '../../src/bond/driver/transmitter.ts'
import { decodeFrame } from '../../src/bond/wire/frames.ts'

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
