import { defineCell, defineMap, defineOnce, definePriorityQueue, defineSet, defineVec } from '@mosaik/node'
import type { Collection, Network } from '@mosaik/node'

export const FAST = { consensus: 'fast' } as const

export interface Owned {
  readonly handle: Collection<unknown>
  /** Returns the content, read through the library. */
  content(): unknown
  /** Writes the one entry of the sample. */
  fill(): Promise<unknown>
}

/** A collection named `it` of one kind, with the command arguments and results for its single entry. */
export interface Sample {
  open(network: Network): Owned
  /** The content with and without the entry. */
  readonly full: unknown
  readonly empty: unknown
  /** The entry as `ls` prints it. */
  readonly entry: Readonly<Record<string, unknown>>
  /** The arguments that identify the entry (`key`), and those that write it (`words`). */
  readonly key: readonly string[]
  readonly words: readonly string[]
}

export const SAMPLES: Readonly<Record<string, Sample>> = {
  map: {
    open({ collections }) {
      const handle = collections.writer(defineMap<string, string>('it', undefined, FAST))
      return { handle, content: () => [...handle], fill: () => handle.insert('k', 'v') }
    },
    full: [['k', 'v']],
    empty: [],
    entry: { key: 'k', value: 'v' },
    key: ['k'],
    words: ['k', 'v'],
  },
  vec: {
    open({ collections }) {
      const handle = collections.writer(defineVec<string>('it', undefined, FAST))
      return { handle, content: () => [...handle], fill: () => handle.pushBack('v') }
    },
    full: ['v'],
    empty: [],
    entry: { index: 0, value: 'v' },
    key: ['0'],
    words: ['0', 'v'],
  },
  set: {
    open({ collections }) {
      const handle = collections.writer(defineSet<string>('it', undefined, FAST))
      return { handle, content: () => [...handle], fill: () => handle.insert('v') }
    },
    full: ['v'],
    empty: [],
    entry: { value: 'v' },
    key: ['v'],
    words: ['v'],
  },
  cell: {
    open({ collections }) {
      const handle = collections.writer(defineCell<string>('it', undefined, FAST))
      return { handle, content: () => handle.get(), fill: () => handle.write('v') }
    },
    full: 'v',
    empty: undefined,
    entry: { value: 'v' },
    key: [],
    words: ['v'],
  },
  once: {
    open({ collections }) {
      const handle = collections.writer(defineOnce<string>('it', undefined, FAST))
      return { handle, content: () => handle.get(), fill: () => handle.write('v') }
    },
    full: 'v',
    empty: undefined,
    entry: { value: 'v' },
    key: [],
    words: ['v'],
  },
  queue: {
    open({ collections }) {
      const handle = collections.writer(definePriorityQueue<number, string, string>('it', undefined, FAST))
      return { handle, content: () => [...handle], fill: () => handle.insert(7, 'k', 'v') }
    },
    full: [[7, 'k', 'v']],
    empty: [],
    entry: { priority: 7, key: 'k', value: 'v' },
    key: ['k'],
    words: ['7', 'k', 'v'],
  },
}

export async function opened(sample: Sample, network: Network, state: 'empty' | 'full'): Promise<Owned> {
  const owned = sample.open(network)
  await owned.handle.when.online()
  if (state === 'full') await owned.fill()
  return owned
}
