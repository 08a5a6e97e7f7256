import { shortId } from '@mosaik/core'
import type { GroupId, LoggedWarning } from '@mosaik/core'

/**
 * Matches the "group NAME" or "collection NAME" prefix of a warning, so that the name can be hidden. The pattern
 * matches any name, not only those of this node's open groups. That is needed because a warning may be about a group
 * that has since been closed.
 */
const TITLE =
  /^(group|(?:the (?:copy of the )?)?collection|database) .*?(?=(?: waits)?: | was dropped, | has a \w+ that | was read after | has no \w+\(\))/

/**
 * Removes group and collection names from warnings, for a node that is configured not to reveal names. The names of
 * groups that are still open are replaced with their ids.
 */
export function withoutGroupNames(
  warnings: readonly LoggedWarning[],
  groups: readonly { readonly id: GroupId; readonly name: string | undefined }[],
): LoggedWarning[] {
  // Replace the longest name first, since a shorter name may be a prefix of it.
  const named = groups.flatMap(({ id, name }) => (name === undefined ? [] : { id, name })).toSorted((a, b) => b.name.length - a.name.length)
  return warnings.map((warning) => {
    // The collections of a database are no groups, but their names may begin with that of one.
    const isKnown = (noun: string): boolean =>
      named.some(({ name }) =>
        [': ', ' waits: ', ' has a ', ' has no ', ' was read after '].some((rest) => warning.text.includes(`${noun} ${name}${rest}`)),
      )
    let text = warning.text.replace(TITLE, (title, noun: string) => (noun === 'group' || isKnown(noun) ? title : `${noun} …`))
    for (const { id, name } of named)
      for (const noun of ['group', 'collection', 'database']) text = text.replaceAll(`${noun} ${name}`, `${noun} ${shortId(id)}`)
    return { ...warning, text: text === warning.text ? text.replace(TITLE, '$1 …') : text }
  })
}

/** Matches a function's name in a warning. If none of the known phrases follows, it matches the rest of the text. */
const FUNCTION_NAME = /(?<=\bfunction )(?!of a condition ).*?(?= failed in a call | (?:still )?has \d| closes with | threw, |$)/s

/** Removes the name from a warning about a function, for a node that is configured not to reveal names. */
export function withoutFunctionName(warning: LoggedWarning): LoggedWarning {
  return warning.component === 'mosaik:functions' ? { ...warning, text: warning.text.replace(FUNCTION_NAME, '…') } : warning
}
