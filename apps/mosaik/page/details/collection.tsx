import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { activityOf, displacedLines, queueFacts, shapeOf } from '../../src/monitor/collections.ts'
import type { PageCollection, PageState } from '../../src/ui/types.ts'
import { formatCount, formatDate, plural } from '../../src/terminal/units.ts'
import { DetailsLink, displayName, HealthLabel, versionedName } from '../parts.tsx'
import { usageFacts } from '../usage.tsx'
import { FactList, Sheet } from './sheet.tsx'
import { CursorTable, LockTable } from './coordination.tsx'
import { Entries } from './entries.tsx'
import { Jobs } from './jobs.tsx'
import { targetOf } from './target.ts'

/** Number of entries above which the page asks before it opens a collection, because opening copies all of it. */
const LARGE = 100_000
/** A queue opens with the first of these states that has jobs. */
const FIRST_STATES = ['failed', 'active', 'waiting', 'delayed', 'completed'] as const

interface CollectionProps {
  readonly collection: PageCollection
  readonly page: PageState
}

interface DetailsProps extends CollectionProps {
  /** Whether no node reports the collection any more. `collection` is then its last known state. */
  readonly isUnreported: boolean
}

export function CollectionDetails({ collection, page, isUnreported }: DetailsProps): VNode {
  const { group, kind, size, replicas, strangers, displaced, details: { topic } = {} } = collection
  const state = page.groups.find(({ id }) => id === group)
  const isDropped = isUnreported && state?.health === 'ok'
  return (
    <Sheet kind={kind} title={versionedName(collection)} state={<HealthLabel group={isDropped ? undefined : state} />}>
      {isUnreported && <p class="cause">No node reports this collection now. These are its last known figures.</p>}
      <FactList
        facts={{
          Database: collection.database && displayName(collection.database),
          Entries: formatCount(size),
          Version: formatCount(collection.version),
          ...usageFacts(collection),
          Positions: topic && topic.end > topic.start ? `${topic.start} to ${topic.end - 1}` : undefined,
          Activity: activityOf(collection) || undefined,
          'Last append': formatDate(topic?.appendedAt),
          ...queueFacts(collection.details),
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
      <Contents key={shapeOf(collection)} collection={collection} page={page} />
    </Sheet>
  )
}

function Contents({ collection, page }: CollectionProps): VNode {
  const target = targetOf(collection)
  const { definition, details: { locks, jobs, topic } = {} } = collection
  const size = page.collections.reduce((sum, each) => sum + (each.group === collection.group ? each.size : 0), 0)
  const [isWanted, setWanted] = useState(size <= LARGE)
  if (definition.hasSecret || definition.validators > 0)
    return (
      <p class="empty">
        It has {definition.hasSecret ? 'a secret: read it with --collection-secret on the command line' : 'members with tickets only'}.
      </p>
    )
  if (locks !== undefined) return <LockTable locks={locks} command={target.command} page={page} />
  if (topic !== undefined) return <CursorTable topic={topic} command={target.command} page={page} />
  if (!isWanted)
    return (
      <p class="empty">
        Reading copies all entries{collection.database && ' of the database'} to the host that serves this page.{' '}
        <button onClick={() => setWanted(true)}>Read {formatCount(size)}</button>
      </p>
    )
  if (jobs === undefined) return <Entries target={target} canWrite={page.canWrite} now={page.now} />
  return <Jobs target={target} page={page} first={FIRST_STATES.find((state) => jobs[state] > 0) ?? 'waiting'} />
}
