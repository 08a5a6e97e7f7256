import type { Fault } from './mutation.ts'

/** Deliberate bugs that the `history` simulation must catch. */
export const HISTORY_FAULTS: readonly Fault[] = [
  {
    name: 'confirmation-without-a-strong-read',
    file: 'raft/src/server/log-feed.ts',
    find: 'await receive()\n    await strongRead()',
    replacement: 'await receive()',
    invariant: 'moments-are-right',
    seed: 10,
  },
  {
    name: 'replay-skips-the-first-entry',
    file: 'raft/src/history/replay.ts',
    find: '      this.#offer(entry, this.#received.hash)',
    replacement: '      if (entry.index > this.#start.index + 1) this.#offer(entry, this.#received.hash)',
    invariant: 'moments-replay',
    seed: 1,
  },
]
