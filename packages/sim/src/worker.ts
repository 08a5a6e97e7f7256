import { parentPort } from 'node:worker_threads'
import type { SeedRequest } from './campaign.ts'
import { WORLDS } from './worlds.ts'

/** Plays the seeds that it is handed, one after another. */
parentPort?.on('message', ({ world, seed, nodes }: SeedRequest) => {
  void WORLDS[world](seed, nodes === undefined ? {} : { nodes }).then((outcome) => parentPort?.postMessage(outcome))
})
