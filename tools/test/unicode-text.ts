import * as fc from 'fast-check'

const SURROGATES = { from: 0xd800, count: 0x800 }
const codePoint = fc.nat(0x10ffff - SURROGATES.count).map(
  (n) => String.fromCodePoint(n < SURROGATES.from ? n : n + SURROGATES.count),
  (text) => {
    if (typeof text !== 'string' || !/^[^\p{Cs}]$/u.test(text)) throw new TypeError('not one code point')
    const code = text.codePointAt(0) as number
    return code < SURROGATES.from ? code : code - SURROGATES.count
  },
)

/** Returns the strings of fast-check's unit `binary`, for which it would first build a table of all code points, in seconds. */
export const unicodeText = (limits: { maxLength?: number } = {}): fc.Arbitrary<string> => fc.string({ ...limits, unit: codePoint })
