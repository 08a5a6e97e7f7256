/** Checks the commonest canonical encodings without decoding them. Every replica does that for each value that it stores. */

const TEXT = 0x60
/** Arguments below this are part of the head. This one says that a byte follows. */
const ONE_BYTE = 24
const UNKNOWN = -1

/**
 * Returns the end of the value at `at` if that is canonical and common: a natural number, a boolean, null or a short ASCII
 * text. Otherwise it returns −1, and the decoder must judge the value. The caller checks the result against the input's end.
 */
export function endOfCommon(bytes: Uint8Array, at: number): number {
  const head = bytes[at] as number
  if (head < ONE_BYTE || (head >= 0xf4 && head <= 0xf6)) return at + 1
  if (head < ONE_BYTE + 4) return endOfInteger(bytes, at + 1, 1 << (head - ONE_BYTE))
  if (!(head >= TEXT && head <= TEXT + ONE_BYTE)) return UNKNOWN
  const isLong = head === TEXT + ONE_BYTE
  const length = isLong ? (bytes[at + 1] as number) : head - TEXT
  if (isLong && !(length >= ONE_BYTE)) return UNKNOWN
  const start = isLong ? at + 2 : at + 1
  let bits = 0
  for (let i = start; i < start + length; i++) bits |= bytes[i] as number
  return bits < 0x80 ? start + length : UNKNOWN
}

/** An integer is canonical if it would not fit into half of its `size` bytes. */
function endOfInteger(bytes: Uint8Array, at: number, size: number): number {
  if (size === 1) return (bytes[at] as number) >= ONE_BYTE ? at + 1 : UNKNOWN
  for (let i = 0; 2 * i < size; i++) if (bytes[at + i] !== 0) return at + size
  return UNKNOWN
}
