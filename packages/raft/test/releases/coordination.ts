import type { MapWriter, TopicWriter, WorkQueueWriter } from '@mosaik/collections'
import { type Join, type Part, RETAINED } from './mixed.ts'

// Members take a snapshot every few entries and compare its hash, so any difference between the releases' states shows.
const retention = { entries: RETAINED }
const FAST = { consensus: 'fast' } as const
/** A codec that must not be applied twice. */
const text = { encode: (value: string) => new TextEncoder().encode(value), decode: (bytes: Uint8Array) => new TextDecoder().decode(bytes) }
export const STATES = ['waiting', 'delayed', 'active', 'completed', 'failed'] as const

export type Jobs = Part & { readonly queue: WorkQueueWriter<string, unknown> }

export const jobs: Join<Jobs> = (program, groups, storage) => {
  const definition = program.defineWorkQueue<string, unknown>(
    'jobs',
    { data: text },
    { ...FAST, attempts: 20, backoff: { initial: 50, max: 100 } },
  )
  const queue = program.createCollections(groups).writer(definition, { storage, retention })
  return {
    queue,
    group: queue.group,
    write: (line) => queue.add(line, { id: line }).then(() => true),
    lines: () => STATES.flatMap((state) => [...queue.jobs(state)].map(({ data }) => data)).sort(),
  }
}

export const events: Join<Part & { readonly topic: TopicWriter<string> }> = (program, groups, storage) => {
  const definition = program.defineTopic<string>('events', text, { ...FAST, retention: { age: '1h' } })
  const topic = program.createCollections(groups).writer(definition, { storage, retention })
  return { topic, group: topic.group, write: (line) => topic.append(line, { id: line }).then(() => true), lines: () => topic.snapshot() }
}

export const links: Join<Part & { readonly map: MapWriter<string, number> }> = (program, groups, storage) => {
  const map = program.createCollections(groups).writer(program.defineMap<string, number>('links', undefined, FAST), { storage, retention })
  return { map, group: map.group, write: (line) => map.insert(line, 1, { ttl: '2m' }).then(() => true), lines: () => [...map.keys()] }
}
