import type { Fault } from './mutation.ts'

const fileOf = (path: string): string => `adapters/src/bullmq/${path}.ts`

/** Deliberate bugs in the backend for BullMQ. */
export const BULLMQ_FAULTS: readonly Fault[] = [
  {
    name: 'bullmq-head-guards-nothing',
    file: fileOf('server/queue-map'),
    find: 'view.get(key) === text',
    replacement: "key.endsWith('/head') || view.get(key) === text",
    invariant: 'started-once',
    seed: 1,
  },
  {
    name: 'bullmq-without-receipts',
    file: fileOf('server/runner'),
    find: 'writeStore(receipts, round.receipts)',
    replacement: '',
    invariant: 'started-once',
    seed: 1,
  },
  {
    name: 'bullmq-first-child-releases-parent',
    file: fileOf('logic/flows'),
    find: " && edgeCount(job, 'unprocessed') === 0 && q.head",
    replacement: ' && q.head',
    invariant: 'parents-wait',
    seed: 45,
  },
  {
    name: 'bullmq-close-does-not-wait',
    file: fileOf('driver/host'),
    find: '!this.held.isEmpty &&',
    replacement: 'false &&',
    invariant: 'closes-drain',
    seed: 3,
  },
  {
    name: 'bullmq-merge-goes-unnoticed',
    file: fileOf('logic/queue-state'),
    find: 'if (this.#markers.join() !== expected)',
    replacement: 'if (false)',
    invariant: 'derived-entries',
    seed: 6001,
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
