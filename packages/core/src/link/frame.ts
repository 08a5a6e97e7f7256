import { singleLine } from '../log/single-line.ts'
import { type CloseReason, CloseReasons } from './close-reason.ts'

/**
 * What travels on a link's byte stream, byte by byte. All numbers are big-endian and unsigned.
 *
 * ```text
 * frame    length u32 | kind u8 | rest            length counts kind and rest, so it is at least 1
 *
 * message  0 | payload                            a whole message, or the last piece of one: 0 to 1 MiB
 * part     1 | payload                            a piece that is continued: exactly 1 MiB
 * credit   2 | bytes u32                          the receiver of this frame may send so many bytes more: at least 1 KiB
 * close    3 | code u32 | n u8 | name (n) | detail   UTF-8; name up to 64 bytes, detail the rest, up to 1 KiB
 * ```
 *
 * A message of up to 1 MiB is one `message` frame. A longer one is as many `part` frames as leave 1 byte to 1 MiB
 * over, then a `message` frame with the rest; `credit` and `close` may come between them, other messages may not.
 *
 * Credit: each side begins with `INITIAL_CREDIT_BYTES`. A message costs its payload and `MESSAGE_COST_BYTES`; it may
 * begin while the balance is positive and may take it below zero, so no message waits for ever for room of its own size.
 *
 * docs/protocol/links.md says the same at length, with vectors.
 */
export const FrameKind: Readonly<Record<'Message' | 'Part' | 'Credit' | 'Close', number>> = Object.freeze({
  Message: 0,
  Part: 1,
  Credit: 2,
  Close: 3,
})

/** Length and kind. */
export const FRAME_HEADER_BYTES = 5

/** What each side may send before it has been granted anything. No link has a smaller window. */
export const INITIAL_CREDIT_BYTES: number = 64 * 1024
/** No balance may exceed this, so that grants cannot grow without bound. */
export const MAX_CREDIT_BYTES: number = 64 * 1024 * 1024
/** Smaller grants are refused: they would cost more than they give. */
export const MIN_CREDIT_BYTES = 1024
/** What a message costs besides its payload: it bounds how many empty ones can wait. */
export const MESSAGE_COST_BYTES = 32

export const MAX_CLOSE_NAME_BYTES = 64
export const MAX_CLOSE_DETAIL_BYTES = 1024

const CODE_BYTES = 4
const FIXED_BYTES = CODE_BYTES + 1
const MAX_CODE = 2 ** 32 - 1

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** The reason as the other side will see it: text cut to its limits, control characters replaced by spaces. */
export function boundedReason(reason: CloseReason): CloseReason {
  const code = Number.isInteger(reason.code) && reason.code >= 0 && reason.code <= MAX_CODE ? reason.code : CloseReasons.Cancelled.code
  const name = boundedText(reason.name, MAX_CLOSE_NAME_BYTES)
  const detail = reason.detail === undefined ? '' : boundedText(reason.detail, MAX_CLOSE_DETAIL_BYTES)
  return Object.freeze(detail === '' ? { code, name } : { code, name, detail })
}

/** The rest of a close frame. Takes what `boundedReason` answers. */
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

/** The reason in the rest of a close frame; a text says what is wrong with it. */
export function decodeClose(rest: Uint8Array): CloseReason | string {
  if (rest.length < FIXED_BYTES) return `a close frame of ${rest.length} bytes is too short`
  const code = new DataView(rest.buffer, rest.byteOffset).getUint32(0)
  const nameEnd = FIXED_BYTES + (rest[CODE_BYTES] as number)
  if (nameEnd > FIXED_BYTES + MAX_CLOSE_NAME_BYTES || nameEnd > rest.length) return 'the name in a close frame is too long'
  if (rest.length - nameEnd > MAX_CLOSE_DETAIL_BYTES) return 'the detail in a close frame is too long'
  if (code === CloseReasons.UnexpectedClose.code) return 'a close frame cannot say UnexpectedClose'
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
  // encodeInto stops before the character that does not fit; lone surrogates become U+FFFD
  const bytes = new Uint8Array(maxBytes)
  const { written } = encoder.encodeInto(singleLine(String(text)), bytes)
  return decoder.decode(bytes.subarray(0, written))
}
