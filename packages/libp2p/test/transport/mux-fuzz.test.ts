import { setImmediate } from 'node:timers/promises'
import { seededPrng } from '@mosaik/core'
import { expect, it } from 'vitest'
import type { Pipe } from '../../src/stream/duplex.ts'
import { pick } from '../support/fuzz.ts'
import { frame, garbage } from '../support/mux-garbage.ts'
import { hear, muxPair, muxSide, type Heard } from '../support/mux-pair.ts'

const PAYLOADS = [0, 5, 1024, 65_536].map((length) => Buffer.alloc(length, 1))
const ACTIONS: ((pipe: Pipe) => unknown)[] = [
  (pipe) => pipe.send(Buffer.alloc(100)),
  (pipe) => pipe.end(),
  (pipe) => pipe.pause(),
  (pipe) => pipe.resume(),
  (pipe) => pipe.stopReading(),
  (pipe) => pipe.reset(new Error('reset')),
]
/** Every way in which a peer can break the rules. Any other failure is an exception of the multiplexer itself. */
const VIOLATION =
  /^(?:(?:received )?a multiplexer frame of type|received data (?:on|for) stream|the peer sent (?:more data|a ping reply)|the credit for stream|stream \d+ ended twice|a credit frame has)/

it('survives arbitrary frames, closes every stream exactly once, and leaves other connections intact', { tags: ['slow'] }, async () => {
  const prng = seededPrng(1)
  const outcomes = new Set<string>()
  for (let round = 0; round < 600; round++) {
    const side = muxSide(false, (_, done) => queueMicrotask(done))
    const heard: Heard[] = []
    for (const bytes of garbage(prng, PAYLOADS)) {
      const cut = prng.uint32() % (bytes.length + 1)
      for (const piece of [bytes.subarray(0, cut), bytes.subarray(cut)]) side.mux.push(piece)
      for (const pipe of side.opened.slice(heard.length)) heard.push(hear(pipe))
      if (prng.float() < 0.5) pick(prng, ACTIONS)(pick(prng, side.opened))
      await Promise.resolve()
    }
    if (side.failure !== undefined) expect(side.failure.message).toMatch(VIOLATION)
    outcomes.add(side.failure?.message.replace(/^received /, '').slice(0, 8) ?? 'open')
    side.mux.end(new Error('gone'))
    await setImmediate()
    for (const { events } of heard) expect(events.filter((event) => event !== 'end')).toHaveLength(1)
  }
  expect(outcomes.size).toBeGreaterThanOrEqual(8)

  // Connections share the memory of their batches.
  const { dialer, acceptor } = muxPair()
  const [pipe, sent] = [await dialer.mux.open(), Buffer.from(prng.bytes(50_000))]
  pipe.send(sent)
  while (acceptor.opened.length === 0) await setImmediate()
  const received = hear(acceptor.opened[0]!)
  await setImmediate()
  expect(received.bytes().equals(sent)).toBe(true)
})

it('copies a small unread piece out of the large buffer that it arrived in', async () => {
  const side = muxSide(false, (_, done) => queueMicrotask(done))
  const chunk = Buffer.alloc(65_536)
  side.mux.push(chunk.subarray(0, frame(1, 1, Buffer.from('abc')).copy(chunk)))
  const sizes: number[] = []
  hear(side.opened[0]!, { onData: (piece) => sizes.push(piece.buffer.byteLength) })
  await setImmediate()
  expect(sizes).toEqual([3])
})
