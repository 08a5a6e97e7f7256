import type { Tag } from '@mosaik/core'
import { failedTag } from '@mosaik/core/internal'
import type { ListedGroupReport } from '@mosaik/inspect'

const MACHINES = ['none', 'memory', 'disk'] as const

/** Returns the failed groups that a node names in its tags. */
export function failedAmong(entry: { readonly tags: ReadonlySet<Tag>; hasTag(text: string): boolean }): readonly ListedGroupReport[] {
  const reason = 'the node has sent no report, and its log says why'
  return [...entry.tags].flatMap((id): ListedGroupReport[] => {
    const machine = MACHINES.find((each) => entry.hasTag(failedTag(id, each)))
    return machine === undefined ? [] : [{ id, name: undefined, kind: 'group', role: 'member', state: 'failed', reason, machine }]
  })
}
