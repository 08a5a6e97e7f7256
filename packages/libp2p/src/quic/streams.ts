import { raceSignal } from 'race-signal'
import type { Pipe } from '../stream/duplex.ts'
import type { PipeSource } from '../stream/pipe-muxer.ts'
import { MAX_ACCEPTS } from './limits.ts'
import type { NativeConnection, NativeStream } from './native.ts'
import { QuicPipe } from './pipe.ts'

const ignore = (): void => undefined

/** The streams of a QUIC connection. */
export function quicStreams(native: NativeConnection): PipeSource {
  return {
    open: async (signal) => {
      const opening = native.outboundStream()
      try {
        return new QuicPipe(await raceSignal(opening, signal))
      } catch (error) {
        opening.then(discard, ignore)
        throw error
      }
    },
    accept: (onPipe) => acceptAll(native, onPipe),
  }
}

/**
 * A native call brings one stream per turn of the event loop, so that a busy node would need seconds for a burst of them. The more
 * streams are open, the more calls wait; a connection with few streams pays for one.
 */
function acceptAll(native: NativeConnection, onPipe: (pipe: Pipe) => void): void {
  let open = 0
  let waiting = 0
  const arrived = (stream: NativeStream): void => {
    const pipe = new QuicPipe(stream)
    waiting -= 1
    open += 1
    pipe.watch(() => (open -= 1))
    onPipe(pipe)
    wait()
  }
  const wait = (): void => {
    const wanted = Math.min(1 + (open >> 1), MAX_ACCEPTS)
    // A call fails when the connection is gone, which its own `closed` reports.
    for (; waiting < wanted; waiting++) native.inboundStream().then(arrived, ignore)
  }
  wait()
}

function discard(native: NativeStream): void {
  native.resetWrite().catch(ignore)
  native.stopRead().catch(ignore)
}
