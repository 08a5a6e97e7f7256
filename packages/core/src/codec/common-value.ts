/** Checks the commonest canonical encodings without decoding them. Every replica does that for each value that it stores. */

const TEXT = 0x60
/** Arguments below this are part of the head. This one says that a byte follows. */
const ONE_BYTE = 24
const UNKNOWN = -1

/**
 * Returns the end of the value at `at` if that is canonical and common: a small integer, a boolean, null or a short ASCII
 * text. Otherwise it returns −1, and the decoder must judge the value. The caller checks the result against the input's end.
 */
export function endOfCommon(bytes: Uint8Array, at: number): number {
  const head = bytes[at] as number
  if (head < ONE_BYTE || (head >= 0xf4 && head <= 0xf6)) return at + 1
  if (!(head >= TEXT && head <= TEXT + ONE_BYTE)) return UNKNOWN
  const isLong = head === TEXT + ONE_BYTE
  const length = isLong ? (bytes[at + 1] as number) : head - TEXT
  if (isLong && !(length >= ONE_BYTE)) return UNKNOWN
  const start = isLong ? at + 2 : at + 1
  let bits = 0
  for (let i = start; i < start + length; i++) bits |= bytes[i] as number
  return bits < 0x80 ? start + length : UNKNOWN
}
