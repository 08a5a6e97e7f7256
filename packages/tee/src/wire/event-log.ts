import { refuserOf } from '../logic/refusal.ts'
import { Reader } from './reader.ts'

/** An event of a TCG log (PC Client Platform Firmware Profile, section 10). Only its SHA-384 digest is kept. */
export interface TcgEvent {
  /**
   * Number of the measurement register into which the event's digest is hashed. For a TPM it is a PCR number. For a TDX
   * guest, 0 is MRTD, and 1 to 4 are RTMR0 to RTMR3.
   */
  readonly index: number
  readonly type: number
  /** The SHA-384 digest, as hex. */
  readonly digest: string
  readonly data: Uint8Array
}

const MAX_BYTES = 2 ** 20
const SHA384 = 0x0c
const SHA1_BYTES = 20
const MAX_ALGORITHMS = 8
/**
 * Values that mark the end of the event log. Unused memory contains them: all ones in erased flash, and zeros in fresh
 * RAM.
 */
const ENDS: ReadonlySet<number> = new Set([0xffff_ffff, 0])
const refuse = refuserOf(undefined, 'event log')

/** Parses an event log. Refuses a log that is invalid or has no SHA-384 digests (`malformed`). */
export function readEventLog(log: Uint8Array): readonly TcgEvent[] {
  if (log.length > MAX_BYTES) refuse('malformed', `the event log has ${log.length} bytes; the limit is ${MAX_BYTES}`)
  const reader = new Reader(log, refuse)
  const sizes = readHeader(reader)
  const events: TcgEvent[] = []
  while (reader.left >= 8) {
    const [index, type] = [reader.uint(4, "an event's register number"), reader.uint(4, "an event's type")]
    if (ENDS.has(index) && ENDS.has(type)) break
    const digest = readDigests(reader, sizes)
    events.push({ index, type, digest, data: reader.bytes(reader.uint(4, 'the size of an event'), 'an event') })
  }
  return events
}

/** Parses the first event, which has a legacy format. Returns the digest size of each algorithm that it lists. */
function readHeader(reader: Reader): ReadonlyMap<number, number> {
  reader.skip(8 + SHA1_BYTES, 'the first event')
  const header = new Reader(reader.bytes(reader.uint(4, 'the size of the first event'), 'the first event'), refuse)
  header.skip(24, "the log's specification header")
  const count = header.uint(4, 'the number of algorithms')
  if (count > MAX_ALGORITHMS) refuse('malformed', `the event log lists ${count} hash algorithms; the limit is ${MAX_ALGORITHMS}`)
  const sizes = new Map(
    Array.from({ length: count }, () => [header.uint(2, "a hash algorithm's id"), header.uint(2, 'the size of a digest')] as const),
  )
  return sizes.has(SHA384) ? sizes : refuse('malformed', 'the event log has no SHA-384 digests')
}

function readDigests(reader: Reader, sizes: ReadonlyMap<number, number>): string {
  const count = reader.uint(4, 'the number of digests')
  let digest: string | undefined
  for (let i = 0; i < count; i++) {
    const algorithm = reader.uint(2, "a hash algorithm's id")
    const bytes = reader.bytes(sizes.get(algorithm) ?? refuse('malformed', `a digest uses the unknown algorithm ${algorithm}`), 'a digest')
    if (algorithm === SHA384) digest = bytes.toHex()
  }
  return digest ?? refuse('malformed', 'an event has no SHA-384 digest')
}
