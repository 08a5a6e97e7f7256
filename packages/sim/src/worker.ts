import { getEventListeners } from 'node:events'
import { parentPort } from 'node:worker_threads'
import type { SeedRequest } from './campaign.ts'
import { WORLDS } from './worlds.ts'

/**
 * The signals that have had a listener in this seed. Node keeps some of them until they abort, which never happens in a killed
 * process. Their listeners would keep the whole world in memory, and slow each garbage collection.
 */
const signals = new Set<AbortSignal>()
AbortSignal.prototype.addEventListener = function (this: AbortSignal, ...args: Parameters<EventTarget['addEventListener']>): void {
  signals.add(this)
  EventTarget.prototype.addEventListener.apply(this, args)
}

function removeListeners(): void {
  for (const signal of signals)
    for (const each of getEventListeners(signal, 'abort')) signal.removeEventListener('abort', each as () => void)
  signals.clear()
}

/** A worker thread of the simulator: simulates each seed that it receives, and posts the outcome. */
parentPort?.on('message', ({ world, seed, nodes }: SeedRequest) => {
  void WORLDS[world](seed, nodes === undefined ? {} : { nodes }).then((outcome) => {
    removeListeners()
    parentPort?.postMessage(outcome)
  })
})
