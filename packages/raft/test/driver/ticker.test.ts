import { expect, test } from 'vitest'
import type { PeerId } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { Ticker } from '../../src/driver/node/ticker.ts'

const MS = 250
const heard = new Map<PeerId, number>()

async function ticking(mayRest: () => boolean) {
  const world = simWorld({ seed: 'ticker' })
  const { clock } = await world.run(world.endpoint('ticker'))
  const ticker = new Ticker({ clock, heard: () => heard, onError: (error) => expect(error).toBeUndefined() })
  const at: number[] = []
  const entry = ticker.every(MS, () => {
    at.push(clock.monotonic())
    return mayRest()
  })
  const counted = async (beats: number): Promise<number> => {
    const before = at.length
    await world.run(beats * MS)
    return at.length - before
  }
  return { world, entry, counted, [Symbol.asyncDispose]: () => world.close() }
}

test('a quiescent callback runs on every 32nd beat until it is woken', async () => {
  let mayRest = false
  await using it = await ticking(() => mayRest)
  expect(await it.counted(16)).toBe(16)
  mayRest = true
  await it.counted(32)
  expect(await it.counted(320)).toBe(10)
  mayRest = false
  it.entry.wake()
  expect(await it.counted(16)).toBe(16)
  it.entry.cancel()
  it.entry.wake()
  expect(await it.counted(16)).toBe(0)
})

test('quiescent callbacks run on every beat while a peer is late', async () => {
  await using it = await ticking(() => true)
  await it.counted(32)
  heard.set('a peer' as PeerId, 5 * MS)
  expect(await it.counted(16)).toBe(16)
  heard.clear()
  await it.counted(32)
  expect(await it.counted(320)).toBe(10)
})
