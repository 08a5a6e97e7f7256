import { parentPort } from 'node:worker_threads'
import { withoutLeftListeners } from './abort-listeners.ts'
import type { SeedRequest } from './campaign.ts'
import { WORLDS } from './worlds.ts'

/** A worker thread of the simulator: simulates each seed that it receives, and posts the outcome. */
parentPort?.on('message', ({ world, seed, nodes }: SeedRequest) => {
  void withoutLeftListeners(() => WORLDS[world](seed, nodes === undefined ? {} : { nodes })).then((outcome) =>
    parentPort?.postMessage(outcome),
  )
})
