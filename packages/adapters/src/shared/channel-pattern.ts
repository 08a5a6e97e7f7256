/** A star, a class in brackets, or one character that may be escaped. */
const TOKEN = /\*|\[\^?(?:\\.|[^\]]-.|[^\]])*\]?|\\?./gs
/** An escaped character, a range, or a character of a class. */
const ITEM = /\\(.)|([^\]])-(.)|([^\]])/gs

/**
 * Returns a test for a pattern of Redis's `PSUBSCRIBE`, which has `*`, `?`, `[a-z]`, `[^a]` and `\`, and compares bytes.
 * It does not use a regular expression, which would take very long for a pattern with many stars.
 */
export function channelMatcher(pattern: string): (channel: string) => boolean {
  const tokens = Array.from(bytesOf(pattern).matchAll(TOKEN), ([token]) => (token === '*' ? token : testOf(token)))
  return (channel) => {
    const text = bytesOf(channel)
    /** The token after the last star, and the place in the text from which it was last tried. */
    let retry: [token: number, place: number] | undefined
    let next = 0
    for (let place = 0; place < text.length;) {
      const token = tokens[next++]
      if (token === '*') retry = [next, place]
      else if (token?.(text.charAt(place)) === true) place++
      else if (retry === undefined) return false
      else [next, place] = [retry[0], ++retry[1]]
    }
    return tokens.slice(next).every((token) => token === '*')
  }
}

function testOf(token: string): (byte: string) => boolean {
  if (token === '?') return () => true
  if (!token.startsWith('[')) return (byte) => byte === token.at(-1)
  const isNegated = token.startsWith('[^')
  const ranges = Array.from(token.slice(isNegated ? 2 : 1).matchAll(ITEM), ([, escaped, first, last, single]) => {
    const [from, to] = [first ?? escaped ?? single, last ?? escaped ?? single] as [string, string]
    return from <= to ? { from, to } : { from: to, to: from }
  })
  return (byte) => ranges.some(({ from, to }) => from <= byte && byte <= to) !== isNegated
}

function bytesOf(text: string): string {
  return Buffer.from(text).toString('latin1')
}
