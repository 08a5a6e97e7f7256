import { canonical, decodeCanonical, MosaikError } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import type { Stream } from '@libp2p/interface'
import { byteStream } from '@libp2p/utils'

const MAX_FRAME_BYTES = 8 * 1024
const HEAD_BYTES = 4

export interface Frames {
  read(signal: AbortSignal): Promise<CanonicalValue>
  write(value: CanonicalValue, signal: AbortSignal): Promise<void>
}

/** Reads and writes frames on a libp2p stream. Each frame is canonical CBOR with a 4-byte big-endian length prefix. */
export function framed(stream: Stream): Frames {
  const bytes = byteStream(stream, { maxBufferSize: 2 * MAX_FRAME_BYTES })
  return {
    async read(signal) {
      const head = (await bytes.read({ bytes: HEAD_BYTES, signal })).subarray()
      const length = new DataView(head.buffer, head.byteOffset, HEAD_BYTES).getUint32(0)
      if (length > MAX_FRAME_BYTES)
        throw new MosaikError('ERR_PROTOCOL', `a NAT traversal frame may have at most ${MAX_FRAME_BYTES} bytes, not ${length}`)
      return decodeCanonical((await bytes.read({ bytes: length, signal })).subarray())
    },
    async write(value, signal) {
      const body = canonical(value)
      const frame = new Uint8Array(HEAD_BYTES + body.length)
      new DataView(frame.buffer).setUint32(0, body.length)
      frame.set(body, HEAD_BYTES)
      await bytes.write(frame, { signal })
    },
  }
}
