import { nearest } from '@mosaik/cli/internal'
import { quoted } from './text.ts'

const LISTED = 5

/**
 * Returns a hint to append to a "not found" message. The hint suggests the known names that resemble `name`, or else
 * lists the known names. An undefined item stands for a name that the nodes withhold. `total` is the number of all
 * names, if `known` is a sample.
 */
export function suggestNames(name: string, known: Iterable<string | undefined>, total: number = 0): string {
  const given = new Set(known)
  const all = [...given].filter((each) => each !== undefined)
  if (all.length === 0)
    return given.size === 0 ? '; there is none at all' : '; the nodes withhold the names, so pass the exact one from the program'
  const lower = name.toLowerCase()
  const alike = all.filter((each) => each.toLowerCase().includes(lower) || lower.includes(each.toLowerCase()))
  const typo = nearest(
    lower,
    all.map((each) => each.toLowerCase()),
  )
  const meant = new Set([...all.filter((each) => each.toLowerCase() === typo), ...alike])
  const listed = (names: readonly string[]): string =>
    names
      .slice(0, LISTED)
      .map((each) => quoted(each))
      .join(', ')
  if (meant.size > 0) return `; did you mean ${listed([...meant])}?`
  return `; there ${all.length === 1 ? 'is' : 'are'} ${listed(all)}${all.length > LISTED ? ` and ${Math.max(all.length, total) - LISTED} more` : ''}`
}
