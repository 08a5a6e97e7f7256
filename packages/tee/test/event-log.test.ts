import { inspectEvidence, replayEventLog } from '@mosaik/tee'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { refusalOf, vector } from './vectors.ts'

const log = vector('eventlog/gcp-cos113.ccel')

it('adds up to the registers that the machine has quoted', () => {
  const { events, ...registers } = replayEventLog(log)
  const { measurements } = inspectEvidence(vector('tdx/gcp-cos113.quote'))
  expect(measurements).toMatchObject(registers)
  expect(events).toHaveLength(43)
  expect(Buffer.from(events.find(({ register }) => register === 1)?.data ?? []).toString()).toBe('Calling EFI Application from Boot Option')
})

it('is malformed when it is something else', async () => {
  expect(refusalOf(() => replayEventLog(log.subarray(0, 2000)))).toMatchObject({ reason: 'malformed' })
  expect(refusalOf(() => replayEventLog(new Uint8Array(2 ** 20 + 1)))).toMatchObject({ reason: 'malformed' })
  await fc.assert(
    fc.property(fc.nat(log.length - 1), fc.nat(255), (at, byte) => {
      const refusal = refusalOf(() => replayEventLog(log.with(at, byte)))
      if (refusal !== undefined) expect(refusal).toMatchObject({ reason: 'malformed' })
    }),
  )
})

it('is malformed when it is too long, or its events have no SHA-384 digest', () => {
  // This prefix ends after the first event, which lists the algorithms.
  const header = Buffer.from(log.subarray(0, 32 + Buffer.from(log).readUInt32LE(28)))
  expect(replayEventLog(header).events).toEqual([])
  const other = Buffer.from(header)
  other.writeUInt16LE(0x0b, header.indexOf(Buffer.from([0x0c, 0, 48, 0])))
  const event = Buffer.from([2, 0, 0, 0, 5, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0])
  for (const wrong of [Buffer.concat([header, Buffer.alloc(2 ** 20)]), other, Buffer.concat([header, event])]) {
    expect(refusalOf(() => replayEventLog(wrong))).toMatchObject({ reason: 'malformed' })
  }
})
