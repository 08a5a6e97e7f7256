import type { ComponentChildren, VNode } from 'preact'
import type { CollectionState, GroupState } from '../src/monitor/index.ts'
import { formatCount, formatDuration } from '../src/terminal/units.ts'
import { groupStatus, type Tone } from './health.ts'
import { hrefOf } from './route.ts'
import type { SelectionKind } from './route.ts'

export function StatusLabel({ tone, children }: { readonly tone: Tone; readonly children: ComponentChildren }): VNode {
  return (
    <span class={`state ${tone}`}>
      <i class="dot" />
      {children}
    </span>
  )
}

/** Says for how long a node has been unreachable. In a narrow table, the duration gets a line of its own. */
export function Unreachable({ ms }: { readonly ms: number | undefined }): VNode {
  return <StatusLabel tone="bad">unreachable{ms !== undefined && <span class="since"> for {formatDuration(ms)}</span>}</StatusLabel>
}

export function HealthLabel({ group }: { readonly group: GroupState | undefined }): VNode {
  const { tone, text } = groupStatus(group)
  return (
    <span class={`state health ${tone}`}>
      <i class="dot" />
      {text}
    </span>
  )
}

/** Returns the name, or a prefix of the id if the nodes withhold the name. */
export function displayName({ name, id }: { readonly name: string | undefined; readonly id: string }): string {
  return name ?? `${id.slice(0, 10)}…`
}

/** Returns a collection's name with the `version` of its definition, which tells it from its namesakes. */
export function versionedName(collection: CollectionState): string {
  const { version } = collection.definition.options
  return displayName(collection) + (version === undefined ? '' : ` (version ${version})`)
}

export function DetailsLink({
  kind,
  id,
  children,
}: {
  readonly kind: SelectionKind
  readonly id: string
  readonly children: ComponentChildren
}): VNode {
  return <a href={hrefOf(kind, id)}>{children}</a>
}

/** Shows a number of failures, in red unless it is zero. */
export function Failures({ count }: { readonly count: number | undefined }): VNode {
  return count !== undefined && count > 0 ? <b class="bad">{formatCount(count)}</b> : <>{count ?? '–'}</>
}

const MAX_PIPS = 9

/** Shows one square per voter, filled if the voter is up, followed by the count. */
export function Pips({ group: { voters, health } }: { readonly group: GroupState }): VNode {
  return (
    <span class="pips">
      {voters.total <= MAX_PIPS && Array.from({ length: voters.total }, (_, i) => <i class={i < voters.up ? 'up' : 'down'} />)}
      <span>{health === 'unknown' || voters.total === 0 ? '–' : `${voters.up} of ${voters.total}`}</span>
    </span>
  )
}

const SPARK = { width: 72, height: 18 }

export function Spark({ values }: { readonly values: readonly number[] }): VNode {
  const { width, height } = SPARK
  const most = Math.max(1, ...values)
  const step = width / 29
  const points = values.map((value, i) => `${(width - (values.length - 1 - i) * step).toFixed(1)},${(height - 1.5 - (value / most) * (height - 3)).toFixed(1)}`) // prettier-ignore
  return (
    <svg class="spark" width={width} height={height} aria-hidden="true">
      {points.length > 1 && <polyline points={points.join(' ')} />}
    </svg>
  )
}
