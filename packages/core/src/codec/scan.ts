/** Limits that make CBOR from peers safe to decode. */
export interface ScanLimits {
  /** Maximum nesting depth of arrays, maps and tags. */
  readonly depth: number
}

const MAX_BIGINT_BYTES = 64
const INDEFINITE = -1

/** Tags of typed arrays (RFC 8746), without the floats of 16 and 128 bits. */
const TYPED_ARRAYS = new Set([64, 65, 66, 67, 68, 69, 70, 71, 72, 73, 74, 75, 77, 78, 79, 81, 82, 85, 86])

/**
 * Checks a CBOR tag whose content starts at `position`. Returns undefined if the tag is allowed (dates, big integers,
 * typed arrays, sets and maps), and otherwise the reason for rejecting it. Other tags are unsafe: they could make
 * cbor-x build cyclic values, functions or record definitions.
 */
function tagFault(tag: number, bytes: Uint8Array, position: number): string | undefined {
  const head = bytes[position] ?? 0xff
  if (tag === 2 || tag === 3) {
    const size = head >= 0x40 && head <= 0x57 ? head - 0x40 : head === 0x58 ? (bytes[position + 1] ?? 0) : Number.POSITIVE_INFINITY
    return size <= MAX_BIGINT_BYTES ? undefined : `a big integer must be a byte string of at most ${MAX_BIGINT_BYTES} bytes`
  }
  return isPlainTag(tag, head >> 5) ? undefined : `tag ${tag} is not supported, or has content of the wrong type`
}

function isPlainTag(tag: number, major: number): boolean {
  switch (tag) {
    case 0: // a date as text
      return major === 3
    case 1: // a date as a number
      return major <= 1 || major === 7
    case 258: // a set
      return major === 4
    case 259: // a map
      return major === 5
    default:
      return major === 2 && TYPED_ARRAYS.has(tag)
  }
}

/**
 * Checks that the bytes are exactly one well-formed CBOR item within the limits. Returns the reason for rejecting them,
 * or undefined if they pass. If `int64` is given, the offset of each 64-bit integer is appended to it.
 *
 * The check is cheap enough to run before every decode. It makes one pass without recursion, and allocates only a stack
 * of open containers.
 */
export function scanCbor(bytes: Uint8Array, limits: ScanLimits, int64?: number[]): string | undefined {
  const length = bytes.length
  // The stack of open arrays, maps and tags. Each number is the count of items still to be read in that container.
  const open: number[] = []
  let position = 0
  let needed = 1

  for (;;) {
    while (needed === 0) {
      const outer = open.pop()
      if (outer === undefined) return position === length ? undefined : `${length - position} bytes remain after the value`
      needed = outer
    }
    if (position >= length) return 'the input ends early, before the value is complete'
    const initial = bytes[position++] as number
    const major = initial >> 5
    let argument = initial & 31

    if (argument >= 24) {
      if (argument < 28) {
        const size = 1 << (argument - 24)
        if (position + size > length) return 'the input ends early, before the value is complete'
        argument = 0
        for (const end = position + size; position < end; position++) argument = argument * 256 + (bytes[position] as number)
        if (size === 8 && major <= 1) int64?.push(position - 9)
      } else if (argument !== 31) {
        return 'a header uses a reserved length code'
      } else if (major === 7) {
        if (needed !== INDEFINITE) return 'a break code appears outside an indefinite-length array'
        needed = 0
        continue
      } else if (major === 4) {
        argument = INDEFINITE
      } else {
        return 'only arrays may have an indefinite length'
      }
    } else if (major === 7 && (argument < 20 || argument > 23)) {
      return 'a simple value is not one of false, true, null and undefined'
    }
    if (needed > 0) needed--

    if (major === 2 || major === 3) {
      if (argument > length - position) return 'the input ends early, before the value is complete'
      position += argument
    } else if (major >= 4 && major <= 6) {
      if (open.length >= limits.depth) return `the value is nested deeper than ${limits.depth} levels`
      if (major === 6) {
        const fault = tagFault(argument, bytes, position)
        if (fault !== undefined) return fault
        argument = 1
      } else if (major === 5) {
        argument *= 2
      }
      if (argument > length - position) return 'the input ends early, before the value is complete'
      open.push(needed)
      needed = argument
    } else if (major === 7 && (initial & 31) === 24 && argument < 32) {
      return 'a simple value below 32 uses the two-byte form'
    }
  }
}
