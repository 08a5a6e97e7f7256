import { Mux } from '../../src/transport/mux/mux.ts'
import type { DuplexSink, Pipe } from '../../src/stream/duplex.ts'

export interface MuxSide {
  readonly mux: Mux
  /** Streams that the other side has opened, oldest first. */
  readonly opened: Pipe[]
  /** The error that ended the connection. */
  failure: Error | undefined
}

/** Creates one side of a connection whose output goes to `write`. */
export function muxSide(isDialer: boolean, write: (bytes: Uint8Array, done: () => void) => void): MuxSide {
  const side: MuxSide = {
    mux: new Mux({ isDialer, write, now: () => performance.now(), onFailure: (error) => void (side.failure = error) }),
    opened: [],
    failure: undefined,
  }
  side.mux.accept((pipe) => side.opened.push(pipe))
  return side
}

/** Creates both sides of a connection that delivers its bytes in chunks of at most `pieces`. */
export function muxPair(pieces: number = 16 * 1024): { dialer: MuxSide; acceptor: MuxSide } {
  const wire =
    (to: () => MuxSide) =>
    (bytes: Uint8Array, done: () => void): void => {
      const copy = Uint8Array.from(bytes)
      setImmediate(() => {
        for (let at = 0; at < copy.length; at += pieces) to().mux.push(copy.subarray(at, at + pieces))
        done()
      })
    }
  const dialer: MuxSide = muxSide(
    true,
    wire(() => acceptor),
  )
  const acceptor: MuxSide = muxSide(
    false,
    wire(() => dialer),
  )
  return { dialer, acceptor }
}

/** The data and events that the reader of a stream has received. */
export interface Heard {
  readonly bytes: () => Buffer
  /** `end`, then `closed`, or the message of an error. */
  readonly events: string[]
  drains: number
}

export function hear(pipe: Pipe, overrides: Partial<DuplexSink> = {}): Heard {
  const chunks: Uint8Array[] = []
  const heard: Heard = { bytes: () => Buffer.concat(chunks), events: [], drains: 0 }
  pipe.attach({
    onData: (chunk) => void chunks.push(chunk),
    onDrain: () => void heard.drains++,
    onEnd: () => void heard.events.push('end'),
    onClosed: (error) => void heard.events.push(error?.message ?? 'closed'),
    ...overrides,
  })
  return heard
}
