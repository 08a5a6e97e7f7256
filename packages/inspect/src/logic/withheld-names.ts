import { shortId } from '@mosaik/core'
import type { GroupId, LoggedWarning } from '@mosaik/core'

/** Matches the title at the start of a warning about one group, including a group that has been closed since. */
const TITLE = /^(group|collection) .*?(?=(?: waits)?: )/

/**
 * Removes group and collection names from warnings, for a node that withholds names. Those that are still open appear
 * by id instead.
 */
export function withoutGroupNames(
  warnings: readonly LoggedWarning[],
  groups: readonly { readonly id: GroupId; readonly name: string | undefined }[],
): LoggedWarning[] {
  // The longest name is replaced first, since a shorter name may be its prefix.
  const named = groups.flatMap(({ id, name }) => (name === undefined ? [] : { id, name })).toSorted((a, b) => b.name.length - a.name.length)
  return warnings.map((warning) => {
    let { text } = warning
    for (const { id, name } of named)
      for (const noun of ['group', 'collection']) text = text.replaceAll(`${noun} ${name}`, `${noun} ${shortId(id)}`)
    return { ...warning, text: text === warning.text ? text.replace(TITLE, '$1 …') : text }
  })
}
