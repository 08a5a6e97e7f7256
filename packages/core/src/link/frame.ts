import { singleLine } from '../log/single-line.ts'
import { type CloseReason, CloseReasons } from './close-reason.ts'

/**
 * The wire format of a link. All numbers are unsigned and big-endian.
 *
 * ```text
 * frame    length u32 | kind u8 | rest              length counts kind and rest, so it is at least 1
 *
 * message  0 | payload                              a whole message, or its last piece: 0 to 1 MiB
 * part     1 | payload                              a piece of a longer message: exactly 1 MiB
 * credit   2 | bytes u32                            additional bytes that the receiver may send: at least 1 KiB
 * close    3 | code u32 | n u8 | name (n) | detail  UTF-8; name up to 64 bytes, detail up to 1 KiB
 * ```
 *
 * A message of up to 1 MiB is one `message` frame. A longer one is sent as `part` frames followed by a `message` frame
 * with the last 1 byte to 1 MiB. `credit` and `close` frames may come between the pieces; other messages may not.
 *
 * Each side starts with a credit of `INITIAL_CREDIT_BYTES`. A message costs its payload plus `MESSAGE_COST_BYTES`. It
 * may start whenever the credit is positive and may make it negative, so a message larger than the window is never
 * blocked forever.
 *
 * docs/protocol/links.md has the details and test vectors.
 */
export const FrameKind: Readonly<Record<'Message' | 'Part' | 'Credit' | 'Close', number>> = Object.freeze({
  Message: 0,
  Part: 1,
  Credit: 2,
  Close: 3,
})

/** Size of a frame's length and kind fields. */
export const FRAME_HEADER_BYTES = 5

/**
 * Flow-control credit that each side starts with: the bytes it may send before the peer grants more. This is also the
 * minimum window size.
 */
export const INITIAL_CREDIT_BYTES: number = 64 * 1024
/** Maximum flow-control credit that a side may hold, in bytes. A peer that grants more violates the protocol. */
export const MAX_CREDIT_BYTES: number = 64 * 1024 * 1024
/**
 * Minimum number of bytes that a flow-control credit frame may grant. A smaller grant is not worth the overhead of its
 * frame, and counts as a protocol violation.
 */
export const MIN_CREDIT_BYTES = 1024
/**
 * Flow-control credit, in bytes, that each message costs in addition to its payload. Without it, empty messages would
 * be free, and a peer could queue any number of them.
 */
export const MESSAGE_COST_BYTES = 32

export const MAX_CLOSE_NAME_BYTES = 64
export const MAX_CLOSE_DETAIL_BYTES = 1024

const CODE_BYTES = 4
const FIXED_BYTES = CODE_BYTES + 1
const MAX_CODE = 2 ** 32 - 1

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/**
 * Returns the reason as the peer will receive it: name and detail are truncated to their limits, and control characters
 * become spaces.
 */
export function boundedReason(reason: CloseReason): CloseReason {
  const code = Number.isInteger(reason.code) && reason.code >= 0 && reason.code <= MAX_CODE ? reason.code : CloseReasons.Cancelled.code
  const name = boundedText(reason.name, MAX_CLOSE_NAME_BYTES)
  const detail = reason.detail === undefined ? '' : boundedText(reason.detail, MAX_CLOSE_DETAIL_BYTES)
  return Object.freeze(detail === '' ? { code, name } : { code, name, detail })
}

/** Encodes the body of a close frame. `reason` must come from `boundedReason`. */
export function encodeClose(reason: CloseReason): Uint8Array {
  const name = encoder.encode(reason.name)
  const detail = encoder.encode(reason.detail ?? '')
  const rest = new Uint8Array(FIXED_BYTES + name.length + detail.length)
  new DataView(rest.buffer).setUint32(0, reason.code)
  rest[CODE_BYTES] = name.length
  rest.set(name, FIXED_BYTES)
  rest.set(detail, FIXED_BYTES + name.length)
  return rest
}

/** Decodes the body of a close frame. If the body is malformed, returns a string that describes the violation. */
export function decodeClose(rest: Uint8Array): CloseReason | string {
  if (rest.length < FIXED_BYTES) return `a close frame of ${rest.length} bytes is too short; its body must have at least ${FIXED_BYTES}`
  const code = new DataView(rest.buffer, rest.byteOffset).getUint32(0)
  const nameEnd = FIXED_BYTES + (rest[CODE_BYTES] as number)
  if (nameEnd > FIXED_BYTES + MAX_CLOSE_NAME_BYTES || nameEnd > rest.length)
    return `the reason's name in a close frame is too long: it exceeds ${MAX_CLOSE_NAME_BYTES} bytes or runs past the end of the frame`
  if (rest.length - nameEnd > MAX_CLOSE_DETAIL_BYTES)
    return `the detail text in a close frame is too long; the limit is ${MAX_CLOSE_DETAIL_BYTES} bytes`
  if (code === CloseReasons.UnexpectedClose.code)
    return 'a close frame must not carry the reason UnexpectedClose, which is only reported locally'
  try {
    return boundedReason({
      code,
      name: decoder.decode(rest.subarray(FIXED_BYTES, nameEnd)),
      detail: decoder.decode(rest.subarray(nameEnd)),
    })
  } catch {
    return 'the text in a close frame is not UTF-8'
  }
}

function boundedText(text: string, maxBytes: number): string {
  // Truncate the text to `maxBytes` of UTF-8. `encodeInto` never cuts a character in half: it stops before the first
  // one that does not fit. It also replaces lone surrogates with U+FFFD.
  const bytes = new Uint8Array(maxBytes)
  const { written } = encoder.encodeInto(singleLine(String(text)), bytes)
  return decoder.decode(bytes.subarray(0, written))
}
