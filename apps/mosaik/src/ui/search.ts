import { displayOf } from './display.ts'

const MAX_WORDS = 100

/** How well an entry matches a search, the best first. */
const RANK = { exactKey: 0, keyInOtherCase: 1, wordIsKey: 2, wholeText: 3, anyWord: 4 } as const

/** Returns the rank of an entry, from 0 for the best, or undefined if it does not match. The arguments are results of `toJson`. */
export type Ranking = (key: unknown, fields: readonly unknown[]) => number | undefined

/**
 * Returns the ranking for a search, or undefined for a blank one. An entry matches if a field, as it is displayed, contains
 * any of the words. Case is ignored.
 */
export function rankingFor(search: string): Ranking | undefined {
  const trimmed = search.trim()
  if (trimmed === '') return undefined
  const whole = trimmed.toLowerCase()
  const allWords = whole.split(/[\s,;]+/).filter((word) => word !== '')
  const words = allWords.slice(0, MAX_WORDS)
  const wholeForms = formsOf([whole])
  const wordForms = formsOf([whole, ...words])
  return (key, fields) => {
    const texts = fields.map((field) => displayOf(field).toLowerCase())
    const hasAny = (forms: readonly string[]): boolean => texts.some((text) => forms.some((form) => text.includes(form)))
    if (!hasAny(wordForms)) return undefined
    const shown = displayOf(key)
    if (shown === search) return RANK.exactKey
    const names = (typeof key === 'string' ? [shown, key.trim()] : [shown]).map((name) => name.toLowerCase())
    if (names.includes(whole)) return RANK.keyInOtherCase
    if (names.some((name) => words.includes(name))) return RANK.wordIsKey
    return hasAny(wholeForms) ? RANK.wholeText : RANK.anyWord
  }
}

/** Adds the form that each word has in a quoted text, where quotes and backslashes are escaped. */
function formsOf(words: readonly string[]): readonly string[] {
  return [...new Set(words.flatMap((word) => [word, JSON.stringify(word).slice(1, -1)]))]
}
