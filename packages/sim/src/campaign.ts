import { Worker } from 'node:worker_threads'
import type { SeedOutcome, WorldName } from './outcome.ts'

/** The message that asks a worker thread to run the simulation for one seed. */
export interface SeedRequest {
  readonly world: WorldName
  readonly seed: string
  readonly nodes: number | undefined
}

export interface CampaignOptions {
  readonly world: WorldName
  /** The first seed, and the number of consecutive seeds, which may be infinite. */
  readonly from: number
  readonly seeds: number
  readonly nodes: number | undefined
  readonly jobs: number
  /** Receives each outcome, in no particular order. If it returns false, no further seed is started. */
  readonly onOutcome: (outcome: SeedOutcome) => boolean
}

/** Size of the heap at which a worker thread is replaced. What killed processes leave in memory slows each garbage collection. */
const MAX_HEAP_BYTES = 1.25 * 2 ** 30

/**
 * Runs the simulation for many seeds, on several threads. A seed's outcome does not depend on the thread that runs it.
 */
export async function runCampaign({ world, from, seeds, nodes, jobs, onOutcome }: CampaignOptions): Promise<void> {
  let next = from
  let end = from + seeds
  const playSome = async (): Promise<void> => {
    const worker = new Worker(new URL('./worker.ts', import.meta.url))
    try {
      for (let heap = 0; heap < MAX_HEAP_BYTES && next < end; heap = (await worker.getHeapStatistics()).used_heap_size) {
        const outcome = await playOnWorker(worker, { world, seed: String(next++), nodes })
        if (!onOutcome(outcome)) end = next
      }
    } finally {
      await worker.terminate()
    }
  }
  const play = async (): Promise<void> => {
    while (next < end) await playSome()
  }
  await Promise.all(Array.from({ length: Math.min(jobs, seeds) }, play))
}

export function playOnWorker(worker: Worker, question: SeedRequest): Promise<SeedOutcome> {
  return new Promise((resolve, reject) => {
    worker.once('message', (outcome: SeedOutcome) => {
      worker.off('error', reject)
      resolve(outcome)
    })
    worker.once('error', reject)
    worker.postMessage(question)
  })
}
