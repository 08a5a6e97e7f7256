import type { Prng } from '@mosaik/core'
import { damaged, pick } from './fuzz.ts'

/** Encodes a frame as docs/protocol/tls.md describes it. */
export function frame(type: number, stream: number, payload: Uint8Array = Buffer.alloc(0), length: number = payload.length): Buffer {
  const header = Buffer.alloc(8, type)
  header.writeUIntBE(length, 1, 3)
  header.writeUInt32BE(stream, 4)
  return Buffer.concat([header, payload])
}

const TYPES = [1, 1, 1, 1, 1, 2, 3, 4, 5, 6, 7, 0, 8, 255]
const STREAMS = [1, 1, 1, 1, 3, 3, 3, 5, 5, 0, 2, 2 ** 32 - 1]
const RESTS = [[], [1], [0, 0, 0, 0], [0, 0, 1, 0], [255, 255, 255, 255], [0x1b, 0x0a, 0xff]].map((bytes) => Buffer.from(bytes))

/** Returns frames of a dialer that opens three streams with one of `payloads` each and then sends frames with arbitrary fields. */
export function garbage(prng: Prng, payloads: readonly Uint8Array[]): Buffer[] {
  const opening = [1, 3, 5].map((stream) => frame(1, stream, pick(prng, payloads)))
  const others = Array.from({ length: 1 + (prng.uint32() % 12) }, () => {
    const payload = pick(prng, [pick(prng, RESTS), pick(prng, RESTS), pick(prng, payloads), damaged(prng, pick(prng, payloads))])
    const length = prng.float() < 0.05 ? pick(prng, [0, 1025, 65_537, 2 ** 24 - 1]) : payload.length
    const bytes = frame(pick(prng, TYPES), pick(prng, STREAMS), payload, length)
    return prng.float() < 0.05 ? damaged(prng, bytes) : bytes
  })
  return [...opening, ...others]
}
