/** The memory and the writes of a database or collection. */
import type { ComponentChildren, VNode } from 'preact'
import type { CollectionState } from '../src/monitor/index.ts'
import { formatBytes, formatCount } from '../src/terminal/units.ts'
import type { ListColumn } from './list.tsx'
import { StatusLabel } from './parts.tsx'

type Memory = NonNullable<CollectionState['memory']>

/** The share of its limit from which a node warns. */
const FILLING = 0.8

export const USAGE_COLUMNS: readonly ListColumn<CollectionState>[] = [
  { title: 'Writes/s', isNumber: true, cell: ({ writeRate }) => (writeRate === undefined ? '–' : formatCount(writeRate)) },
  { title: 'Memory', isNumber: true, cell: ({ bytes }) => (bytes === undefined ? '–' : formatBytes(bytes)) },
  { title: 'Node’s limit', isExtra: true, cell: ({ memory }) => (memory === undefined ? '–' : <Limit memory={memory} />) },
]

export function usageFacts({ bytes, writeRate, memory }: CollectionState): Readonly<Record<string, ComponentChildren>> {
  return {
    Writes: writeRate === undefined ? undefined : `${formatCount(writeRate)} per second`,
    Memory: bytes === undefined ? undefined : formatBytes(bytes),
    'Node’s limit': memory && (
      <>
        <Limit memory={memory} />
        <div>
          {usageText(memory)}.{(bytes ?? 0) > memory.used && ' The limit is that of the heap, and data outside the heap does not count.'}
        </div>
      </>
    ),
  }
}

function Limit({ memory }: { readonly memory: Memory }): VNode {
  const share = memory.used / memory.limit
  return (
    <span title={usageText(memory)}>
      <StatusLabel tone={share >= 1 ? 'bad' : share >= FILLING ? 'warn' : 'good'}>
        {Math.floor(100 * share)} % of {formatBytes(memory.limit)}
      </StatusLabel>
    </span>
  )
}

function usageText({ used, limit, node }: Memory): string {
  return `On ${node}, ${formatBytes(used)} of all collections count towards this limit${used >= limit ? ', so it refuses writes that add data' : ''}`
}
