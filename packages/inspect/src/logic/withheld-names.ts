import { shortId } from '@mosaik/core'
import type { GroupId, LoggedWarning } from '@mosaik/core'

/** The start of a line about one group, which may have been closed since. */
const TITLE = /^(group|collection) .*?(?=(?: waits)?: )/

/** The warnings for a node that withholds names. Open groups and collections are given by their ids instead. */
export function withoutGroupNames(
  warnings: readonly LoggedWarning[],
  groups: readonly { readonly id: GroupId; readonly name: string | undefined }[],
): LoggedWarning[] {
  // The longest name comes first, since a shorter one may be its beginning.
  const named = groups.flatMap(({ id, name }) => (name === undefined ? [] : { id, name })).toSorted((a, b) => b.name.length - a.name.length)
  return warnings.map((warning) => {
    let { text } = warning
    for (const { id, name } of named)
      for (const noun of ['group', 'collection']) text = text.replaceAll(`${noun} ${name}`, `${noun} ${shortId(id)}`)
    return { ...warning, text: text === warning.text ? text.replace(TITLE, '$1 …') : text }
  })
}
