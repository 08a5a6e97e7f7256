import { printable } from '@mosaik/cli/internal'

/** Maximum length of a message, in UTF-16 code units. */
export const MAX_MESSAGE_LENGTH = 2_000
export const MAX_NAME_LENGTH = 40

/** Truncates text from another member to at most `limit` UTF-16 code units, and replaces tabs with spaces. */
export function shortened(text: string, limit: number): string {
  const kept = text.length > limit ? `${text.slice(0, limit - 1)}…` : text
  return kept.replaceAll('\t', ' ')
}

/** Splits a line into messages of at most `MAX_MESSAGE_LENGTH`, without splitting a surrogate pair. */
export function piecesOf(line: string): readonly string[] {
  const pieces: string[] = []
  for (let rest = line.trim().toWellFormed(); rest !== '';) {
    const isSplit = rest.length > MAX_MESSAGE_LENGTH && /[\ud800-\udbff]/.test(rest.charAt(MAX_MESSAGE_LENGTH - 1))
    const end = isSplit ? MAX_MESSAGE_LENGTH - 1 : MAX_MESSAGE_LENGTH
    pieces.push(rest.slice(0, end))
    rest = rest.slice(end)
  }
  return pieces
}

/** Returns a member's display name. The end of the peer id is appended if another member's name looks the same. */
export function labelOf(peer: string, name: string, others: Iterable<readonly [peer: string, name: string]>): string {
  const shown = shownName(name)
  for (const [other, theirs] of others) if (other !== peer && shownName(theirs) === shown) return `${shown} (…${peer.slice(-6)})`
  return shown
}

function shownName(name: string): string {
  return printable(shortened(name, MAX_NAME_LENGTH))
}
