import { editDistance } from '@mosaik/core'

const MAX_EDITS = 2

/** The candidate that differs from `word` least, by at most two characters that were added, left out or changed. */
export function nearest(word: string, candidates: Iterable<string>): string | undefined {
  const all = Array.from(candidates, (candidate) => ({ candidate, edits: editDistance(word, candidate) }))
  const [best] = all.filter(({ edits }) => edits <= MAX_EDITS).sort((a, b) => a.edits - b.edits)
  return best?.candidate
}
