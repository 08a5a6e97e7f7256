import type { Fault } from './mutation.ts'

const fileOf = (path: string): string => `adapters/src/bullmq/${path}.ts`

/** Deliberate bugs in the backend for BullMQ. */
export const BULLMQ_FAULTS: readonly Fault[] = [
  {
    name: 'bullmq-head-guards-nothing',
    file: fileOf('driver/queue-map'),
    find: 'guard: (key) => guarded.get(key)',
    replacement: 'guard: (key) => map.get(key)',
    invariant: 'started-once',
    seed: 8,
  },
  {
    name: 'bullmq-started-job-is-given-back',
    file: fileOf('driver/offer'),
    find: 'void collectHanded(each, taker)',
    replacement: 'withdrawOffer(each, taker.holder)',
    invariant: 'started-once',
    seed: 8,
  },
  {
    name: 'bullmq-first-child-releases-parent',
    file: fileOf('logic/flows'),
    find: " && edgeCount(job, 'unprocessed') === 0 && q.head",
    replacement: ' && q.head',
    invariant: 'parents-wait',
    seed: 8,
  },
  {
    name: 'bullmq-close-does-not-wait',
    file: fileOf('driver/host'),
    find: 'until = Math.max(until, lock.until)',
    replacement: 'until = -Infinity',
    invariant: 'closes-drain',
    seed: 1,
  },
  {
    name: 'bullmq-merge-goes-unnoticed',
    file: fileOf('logic/queue-state'),
    find: 'if (this.#markers.join() !== expected)',
    replacement: 'if (false)',
    invariant: 'derived-entries',
    seed: 8,
  },
  {
    name: 'bullmq-repair-leaves-stale-places',
    file: fileOf('logic/repair'),
    find: '|| q.placeKey(job) !== key) q.remove(key)',
    replacement: ') q.remove(key)',
    invariant: 'derived-entries',
    seed: 38,
  },
]
