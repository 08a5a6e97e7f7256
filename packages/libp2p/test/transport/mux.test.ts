import { describe, expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { MAX_FLIGHT_BYTES, MIN_FLIGHT_BYTES, afterEcho, NO_FLIGHT, type Flight } from '../../src/transport/mux/sender.ts'
import { MuxFrameType, MUX_HEADER_BYTES, writeHeader } from '../../src/transport/mux/frames.ts'
import { MAX_MUX_STREAMS } from '../../src/transport/mux/mux.ts'
import { INITIAL_STREAM_WINDOW, MAX_STREAM_WINDOW } from '../../src/transport/mux/pipe.ts'
import type { Pipe } from '../../src/stream/duplex.ts'
import { hear, muxPair, muxSide, type MuxSide } from '../support/mux-pair.ts'

const KIB = 1024
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

async function until(condition: () => boolean): Promise<void> {
  const end = performance.now() + 15_000 * TIME_FACTOR
  while (!condition()) {
    if (performance.now() > end) throw new Error(`in vain: ${condition}`)
    await turn()
  }
}

function frame(type: number, stream: number, payload: Uint8Array | string = ''): Uint8Array {
  const bytes = Buffer.from(payload)
  const all = new Uint8Array(MUX_HEADER_BYTES + bytes.length)
  writeHeader(all, 0, type as MuxFrameType, stream, bytes.length)
  all.set(bytes, MUX_HEADER_BYTES)
  return all
}

const uint32 = (value: number): Uint8Array => Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value)

/** Sends all bytes, respecting the stream's backpressure. */
function pour(pipe: Pipe, bytes: Uint8Array, size: number): void {
  let at = 0
  const write = (): void => {
    while (at < bytes.length) {
      at += size
      if (!pipe.send(bytes.subarray(at - size, at))) return
    }
    pipe.end()
  }
  hear(pipe, { onDrain: write })
  write()
}

describe('streams over one connection', () => {
  it.each([7, 1000, 16 * KIB, 1024 * KIB])(
    'deliver everything in order, cut into pieces of %i bytes',
    { tags: ['slow'] },
    async (pieces) => {
      const { dialer, acceptor } = muxPair(pieces)
      const sizes = [1, 100, 5000, 30 * KIB, 300 * KIB]
      const sent = sizes.map((size, n) =>
        Buffer.from(Uint8Array.from({ length: 400 * KIB }, (_, i) => (i * (n + 3) + (i >> 8)) & 0xff)).subarray(0, size * 7 + n),
      )
      for (const [n, bytes] of sent.entries()) pour(await dialer.mux.open(), bytes, sizes[n]!)
      await until(() => acceptor.opened.length === sent.length)
      const heard = acceptor.opened.map((pipe) => hear(pipe))
      await until(() => heard.every(({ events }) => events.includes('end')))
      for (const { bytes } of heard) expect(sent.some((each) => each.equals(bytes()))).toBe(true)
      expect(new Set(heard.map(({ bytes }) => bytes().length)).size).toBe(sent.length)
      for (const pipe of acceptor.opened) pipe.end()
      await until(() => heard.every(({ events }) => events.at(-1) === 'closed'))
      expect([dialer.failure, acceptor.failure]).toEqual([undefined, undefined])
    },
  )

  it('can be read after the peer has ended, and answered after this side has', async () => {
    const { dialer, acceptor } = muxPair()
    const near = await dialer.mux.open()
    const atNear = hear(near)
    near.send(Buffer.from('question'))
    near.end()
    await until(() => acceptor.opened.length === 1)
    const far = acceptor.opened[0]!
    await turn()
    const atFar = hear(far)
    await until(() => atFar.events.length === 1)
    expect([atFar.bytes().toString(), atFar.events]).toEqual(['question', ['end']])
    far.send(Buffer.from('answer'))
    far.end()
    await until(() => atNear.events.length === 2)
    expect([atNear.bytes().toString(), atNear.events]).toEqual(['answer', ['end', 'closed']])
    expect(atFar.events).toEqual(['end', 'closed'])
  })

  it('a reset carries its reason, and is not an end', async () => {
    const { dialer, acceptor } = muxPair()
    const near = await dialer.mux.open()
    const atNear = hear(near)
    near.send(new Uint8Array(10))
    await until(() => acceptor.opened.length === 1)
    const atFar = hear(acceptor.opened[0]!)
    acceptor.opened[0]!.reset(new Error('no room\nfor this'))
    await until(() => atNear.events.length > 0 && atFar.events.length > 0)
    expect(atNear.events).toEqual(['the peer reset the stream: no room for this'])
    expect(atFar.events).toEqual(['no room\nfor this'])
    expect(near.send(new Uint8Array(1))).toBe(false)
  })

  it('one that is reset before it has sent anything never reaches the peer', async () => {
    const { dialer, acceptor } = muxPair()
    const [first, second] = [await dialer.mux.open(), await dialer.mux.open()]
    first.reset(new Error('not needed'))
    second.send(new Uint8Array(1))
    await until(() => acceptor.opened.length > 0)
    expect(acceptor.opened).toHaveLength(1)
    expect(acceptor.failure).toBeUndefined()
  })

  it('a reader that pauses stops its writer, and no other', async () => {
    const { dialer, acceptor } = muxPair()
    const slow = await dialer.mux.open()
    let sent = 0
    const write = (): void => {
      while (slow.send(new Uint8Array(32 * KIB))) sent += 32 * KIB
    }
    hear(slow, { onDrain: write })
    write()
    await until(() => acceptor.opened.length === 1)
    const quick = await dialer.mux.open()
    pour(quick, new Uint8Array(4 * MAX_STREAM_WINDOW), 64 * KIB)
    await until(() => acceptor.opened.length === 2)
    const atQuick = hear(acceptor.opened[1]!)
    await until(() => atQuick.events.includes('end'))
    expect(atQuick.bytes()).toHaveLength(4 * MAX_STREAM_WINDOW)
    expect(sent).toBeLessThanOrEqual(INITIAL_STREAM_WINDOW + 256 * KIB)
    const before = sent
    hear(acceptor.opened[0]!)
    await until(() => sent > before + 2 * MAX_STREAM_WINDOW)
    slow.reset(new Error('the test is over'))
  })

  it('a writer is notified when the peer stops reading', async () => {
    const { dialer, acceptor } = muxPair()
    const near = await dialer.mux.open()
    const atNear = hear(near)
    near.send(new Uint8Array(1))
    await until(() => acceptor.opened.length === 1)
    acceptor.opened[0]!.stopReading()
    await until(() => !near.send(new Uint8Array(1)))
    expect(atNear.events[0]).toMatch(/has stopped reading/)
  })

  it('all end with their connection', async () => {
    const { dialer, acceptor } = muxPair()
    const heard = await Promise.all(Array.from({ length: 10 }, async () => hear(await dialer.mux.open())))
    dialer.mux.end(new Error('cut'))
    await turn()
    expect(heard.map(({ events }) => events)).toEqual(heard.map(() => ['cut']))
    await expect(dialer.mux.open()).rejects.toThrow('cut')
    expect(acceptor.opened).toHaveLength(0)
  })
})

describe('bulk on the same connection', () => {
  it('is overtaken by small messages, and never has more in flight than its limit', async () => {
    const wire: { bytes: Uint8Array; done: () => void }[] = []
    const { mux } = muxSide(true, (bytes, done) => wire.push({ bytes: Uint8Array.from(bytes), done }))
    const bulk = await Promise.all(Array.from({ length: 8 }, () => mux.open()))
    const credit = uint32(MAX_STREAM_WINDOW - INITIAL_STREAM_WINDOW)
    for (const pipe of bulk) {
      const write = (): void => {
        while (pipe.send(new Uint8Array(64 * KIB)));
      }
      hear(pipe, { onDrain: write })
      write()
      await turn()
      mux.push(frame(MuxFrameType.Credit, Number(pipe.id), credit))
    }
    const flow = async (): Promise<number> => {
      let bytes = 0
      for (let idle = 0; idle < 3; idle++) {
        await turn()
        for (const piece of wire.splice(0)) {
          bytes += piece.bytes.length
          piece.done()
          idle = 0
        }
      }
      return bytes
    }
    const underWay = await flow()
    expect(underWay).toBeGreaterThanOrEqual(MIN_FLIGHT_BYTES)
    expect(underWay).toBeLessThan(MIN_FLIGHT_BYTES + 320 * KIB)
    const small = await mux.open()
    small.send(Buffer.from('urgent'))
    await turn()
    expect(wire).toHaveLength(1)
    expect(Buffer.from(wire[0]!.bytes).indexOf('urgent')).toBe(MUX_HEADER_BYTES)
  })

  it('takes turns with other bulk', async () => {
    const { dialer, acceptor } = muxPair()
    for (let n = 0; n < 4; n++) pour(await dialer.mux.open(), new Uint8Array(4096 * KIB), 256 * KIB)
    await until(() => acceptor.opened.length === 4)
    const heard = acceptor.opened.map((pipe) => hear(pipe))
    await until(() => heard.some(({ events }) => events.includes('end')))
    for (const { bytes } of heard) expect(bytes().length).toBeGreaterThan(3072 * KIB)
  })

  it('may have more under way where the path is long, and less where it queues up', () => {
    const after = (flight: Flight, times: readonly number[]): Flight => times.reduce((state, ms) => afterEcho(state, ms, true), flight)
    const far = after(
      NO_FLIGHT,
      Array.from({ length: 40 }, () => 100),
    )
    expect(far.limit).toBe(MAX_FLIGHT_BYTES)
    expect(
      after(
        far,
        Array.from({ length: 40 }, () => 300),
      ).limit,
    ).toBeLessThan(MAX_FLIGHT_BYTES / 2)
    expect(after(NO_FLIGHT, [0.2, ...Array.from({ length: 40 }, () => 5)]).limit).toBe(MIN_FLIGHT_BYTES)
    expect(afterEcho(NO_FLIGHT, 100, false).limit).toBe(MIN_FLIGHT_BYTES)
  })

  it('has no more under way on a link of 2 Mbit/s, however long that stays full', () => {
    let flight = NO_FLIGHT
    for (let echo = 0; echo < 1000; echo++) flight = afterEcho(flight, flight.limit / 250, true)
    expect(flight.limit).toBe(MIN_FLIGHT_BYTES)
  })
})

describe('limits', () => {
  it('an open beyond them waits for its turn or its signal', async () => {
    const { dialer } = muxPair()
    const pipes = await Promise.all(Array.from({ length: MAX_MUX_STREAMS }, () => dialer.mux.open()))
    const stop = new AbortController()
    const [given, waiting] = [dialer.mux.open(stop.signal), dialer.mux.open()]
    stop.abort(new Error('given up'))
    await expect(given).rejects.toThrow('given up')
    pipes[5]!.reset(new Error('make room'))
    expect((await waiting).id).toBe(String(2 * MAX_MUX_STREAMS + 1))
  })

  it('a stream that comes nevertheless is reset', async () => {
    const sent: Buffer[] = []
    const side = muxSide(false, (bytes, done) => {
      sent.push(Buffer.from(bytes))
      setImmediate(done)
    })
    for (let n = 0; n <= MAX_MUX_STREAMS; n++) side.mux.push(frame(MuxFrameType.Data, 2 * n + 1, 'x'))
    await until(() => sent.length > 0)
    expect(side.opened).toHaveLength(MAX_MUX_STREAMS)
    expect(sent[0]![0]).toBe(MuxFrameType.Reset)
    expect(side.failure).toBeUndefined()
  })

  it('a peer that makes this side answer and reads nothing is cut off', async () => {
    const side = muxSide(false, () => undefined)
    for (let n = 0; n < 20_000; n++) side.mux.push(frame(MuxFrameType.Mark, 0))
    expect(side.failure?.message).toMatch(/the peer is not reading/)
  })
})

describe('frames that break the rules end the connection', () => {
  const data = (stream: number, bytes = 1): Uint8Array => frame(MuxFrameType.Data, stream, new Uint8Array(bytes))
  const cases: [string, readonly Uint8Array[], RegExp][] = [
    ['too long for data', [Uint8Array.of(MuxFrameType.Data, 1, 0, 1, 0, 0, 0, 1)], /65537 bytes; at most 65536/],
    ['too long for anything else', [Uint8Array.of(MuxFrameType.Credit, 0, 4, 1, 0, 0, 0, 1)], /1025 bytes; at most 1024/],
    ['data for a stream that only this side can open', [data(2)], /not opened/],
    ['a credit for a stream that is not open', [frame(MuxFrameType.Credit, 1, uint32(1))], /not open/],
    ['data without credit', [data(1, 64 * KIB), data(1, 64 * KIB), data(1)], /credit/],
    ['data behind the end', [data(1), frame(MuxFrameType.End, 1), data(1)], /after its End frame/],
    ['two ends', [data(1), frame(MuxFrameType.End, 1), frame(MuxFrameType.End, 1)], /ended twice/],
    ['a short credit', [data(1), frame(MuxFrameType.Credit, 1, 'abc')], /credit frame has a payload of 3 bytes/],
    ['endless credit', [data(1), frame(MuxFrameType.Credit, 1, uint32(MAX_STREAM_WINDOW))], /credit for stream 1 exceeds/],
    ['an echo without a mark', [frame(MuxFrameType.Echo, 0)], /no ping is awaiting a reply/],
  ]
  const acceptor = (): MuxSide => muxSide(false, (_, done) => setImmediate(done))

  it.each(cases)('%s', (_, frames, message) => {
    const side = acceptor()
    for (const bytes of frames) side.mux.push(bytes)
    expect(side.failure?.message).toMatch(message)
  })

  it('but frames of later versions and late frames are skipped', async () => {
    const side = acceptor()
    side.mux.push(data(1))
    side.opened[0]!.reset(new Error('enough'))
    for (const bytes of [data(1), frame(MuxFrameType.Credit, 1, uint32(9)), frame(MuxFrameType.End, 1), frame(77, 0, 'news'), data(3)])
      side.mux.push(bytes)
    expect(side.failure).toBeUndefined()
    expect(side.opened).toHaveLength(2)
  })

  it('and noise does no other harm', { tags: ['slow'] }, () => {
    let seed = 1
    const random = (): number => (seed = (seed * 48_271) % 2_147_483_647)
    for (let round = 0; round < 2000; round++) {
      const side = acceptor()
      const heard: number[] = []
      side.mux.accept((pipe) => void hear(pipe, { onData: (chunk) => void heard.push(chunk.length) }))
      // Most frames are almost valid: a known type, a short length, and one of a few stream ids.
      for (let n = 0; n < 20; n++) {
        const length = random() % 12
        side.mux.push(Uint8Array.of(random() % 9, 0, 0, length, 0, 0, 0, random() % 6, ...Array.from({ length }, () => random() & 0xff)))
      }
      side.mux.push(Uint8Array.from({ length: 64 }, () => random() & 0xff))
      side.mux.end(new Error('over'))
    }
  })
})

it('writes at once when a stream is flushed, and otherwise after the running task', async () => {
  const written: number[] = []
  const pipe = await muxSide(true, (bytes, done) => (written.push(bytes.length), queueMicrotask(done))).mux.open()
  pipe.send(Uint8Array.of(1))
  pipe.send(Uint8Array.of(2))
  expect(written).toEqual([])
  pipe.flush?.()
  expect(written).toEqual([18])
})
