import type { Mutation } from './mutation.ts'

const [COPY, HOLDINGS] = ['collections/src/database/client/copy.ts', 'collections/src/database/client/holdings.ts']
const [SOURCE, SUBSCRIPTION] = ['collections/src/database/feed/source.ts', 'collections/src/database/feed/subscription.ts']

/** Deliberate bugs in the clients of a database, and in the replicas that serve them. They share few seeds, since CI plays each. */
export const CLIENT_MUTATIONS: readonly Mutation[] = [
  {
    name: 'copy-ignores-its-snapshot',
    file: COPY,
    find: '    receiver?.commit()\n',
    replacement: '',
    world: 'database',
    invariant: 'copies-are-equal',
    seed: 5001,
  },
  {
    name: 'copy-ignores-the-replicated-time',
    file: COPY,
    find: 'now - state.time.now)',
    replacement: '0)',
    world: 'database',
    invariant: 'copies-are-equal',
    seed: 5001,
  },
  {
    name: 'copy-ignores-the-index-of-a-command',
    file: COPY,
    find: 'state.begin({ index, offset, term }',
    replacement: 'state.begin({ index: 1, offset, term }',
    world: 'database',
    invariant: 'copies-are-equal',
    seed: 5001,
  },
  {
    name: 'feed-omits-drops',
    file: SOURCE,
    find: "if (this.recent.has(slot.identity)) this.#publish(slot, ['drop'",
    replacement: "if (false) this.#publish(slot, ['drop'",
    world: 'database',
    invariant: 'copies-are-equal',
    seed: 5001,
  },
  {
    name: 'feed-resumes-without-the-missed-records',
    file: SUBSCRIPTION,
    find: 'for (const record of missed ?? [])',
    replacement: 'for (const record of [])',
    world: 'database',
    invariant: 'copies-are-equal',
    seed: 5001,
  },
  {
    name: 'feed-repeats-the-last-entry',
    file: 'collections/src/database/feed/recent-records.ts',
    find: 'record.index > index &&',
    replacement: 'record.index >= index &&',
    world: 'map',
    invariant: 'watches-tell-all',
    seed: 5009,
  },
  {
    name: 'resent-call-gets-a-new-number',
    file: 'raft/src/client/client-calls.ts',
    find: 'if (call.number === 0) this.#numbered.set(',
    replacement: 'this.#numbered.delete(call.number)\n      this.#numbered.set(',
    world: 'map',
    invariant: 'increments-add-up',
    seed: 5009,
  },
  {
    name: 'excerpt-ignores-changes',
    file: 'collections/src/database/client/excerpt.ts',
    find: 'this.#writer?.apply(record[3])',
    replacement: '',
    world: 'database',
    invariant: 'calls-succeed',
    seed: 5001,
  },
  {
    name: 'client-keeps-an-outdated-copy',
    file: HOLDINGS,
    find: 'record[1] ? [] : this.#copies.values()',
    replacement: '[]',
    world: 'database',
    invariant: 'all-or-nothing',
    seed: 5001,
  },
]
