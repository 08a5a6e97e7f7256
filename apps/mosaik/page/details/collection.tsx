import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { displacedLines } from '../../src/monitor/collections.ts'
import type { CollectionState } from '../../src/monitor/index.ts'
import type { PageState } from '../../src/ui/types.ts'
import { formatCount, plural } from '../../src/terminal/units.ts'
import { DetailsLink, displayName, HEALTH, StatusLabel } from '../parts.tsx'
import { FactList, Sheet } from './sheet.tsx'
import { Entries } from './entries.tsx'

/** Number of entries above which the page asks before it opens a collection, because opening copies all of it. */
const LARGE = 100_000

export function CollectionDetails({ collection, page }: { readonly collection: CollectionState; readonly page: PageState }): VNode {
  const { group, kind, size, replicas, strangers, definition, displaced } = collection
  const [isWanted, setWanted] = useState(size <= LARGE)
  const health = HEALTH[page.groups.find(({ id }) => id === group)?.health ?? 'unknown']
  return (
    <Sheet kind={kind} title={displayName(collection)} state={<StatusLabel tone={health.tone}>{health.text}</StatusLabel>}>
      <FactList
        facts={{
          Entries: formatCount(size),
          Copies: (
            <DetailsLink kind="group" id={group}>
              {replicas.length === 1 ? 'on one node' : `on ${replicas.length} nodes`}
            </DetailsLink>
          ),
          Displaced: displaced && (
            <>
              {plural(displaced.count, 'value')} by merges
              <ul class="displaced">
                {displacedLines(collection).map((line) => (
                  <li>
                    <code>{line}</code>
                  </li>
                ))}
              </ul>
            </>
          ),
          Beware: strangers.length === 0 ? undefined : 'another collection has this name but different options: the two share no data',
        }}
      />
      {definition.hasSecret || definition.validators > 0 ? (
        <p class="empty">
          It has {definition.hasSecret ? 'a secret: read it with --collection-secret on the command line' : 'members with tickets only'}.
        </p>
      ) : isWanted ? (
        <Entries group={group} kind={kind} canWrite={page.canWrite} />
      ) : (
        <p class="empty">
          Reading copies all entries to the machine of this page. <button onClick={() => setWanted(true)}>Read {formatCount(size)}</button>
        </p>
      )}
    </Sheet>
  )
}
