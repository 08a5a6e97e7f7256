import type { Criteria } from '@mosaik/streams'
import type { StreamItem } from './item.ts'

interface Filter {
  readonly criteria: Criteria<StreamItem> | undefined
  /** A hand-written equivalent of `criteria`, so that the check does not depend on the code under test. */
  readonly holds: (item: Pick<StreamItem, 'kind' | 'price'>) => boolean
}

export const FILTERS = {
  all: { criteria: undefined, holds: () => true },
  'kind a': { criteria: { kind: 'a' }, holds: ({ kind }) => kind === 'a' },
  'kind b or c': { criteria: { kind: { in: ['b', 'c'] } }, holds: ({ kind }) => kind !== 'a' },
  'price from 50': { criteria: { price: { gte: 50 } }, holds: ({ price }) => price >= 50 },
  'price between': {
    criteria: { price: { gt: 20, lt: 80 }, kind: { in: ['a', 'b'] } },
    holds: ({ kind, price }) => price > 20 && price < 80 && kind !== 'c',
  },
} as const satisfies Record<string, Filter>

export type WhereName = keyof typeof FILTERS
export const WHERE_NAMES = Object.keys(FILTERS) as readonly WhereName[]
