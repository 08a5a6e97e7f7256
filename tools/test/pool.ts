import { ForksPoolWorker } from 'vitest/node'
import type { PoolRunnerInitializer } from 'vitest/node'

const NAME = 'recycled-forks'
const MAX_HEAP_BYTES = 1_600e6

/**
 * By default, V8 marks the whole heap after each 64 MB of new buffers, which took a quarter of the tests' CPU time. With
 * these flags, it waits until the heap or its buffers are large.
 */
export const RARE_COLLECTIONS: string[] = [
  '--initial-old-space-size=512',
  '--min-semi-space-size=64',
  '--external-memory-accounted-in-global-limit',
]

class RecycledWorker extends ForksPoolWorker {
  override readonly name = NAME
  readonly reportMemory = true
  #heapBytes = 0

  override async start(): Promise<void> {
    await super.start()
    this.on('message', ({ usedMemory }: { usedMemory?: number }) => {
      this.#heapBytes = usedMemory ?? this.#heapBytes
    })
  }

  canReuse(): boolean {
    return this.#heapBytes < MAX_HEAP_BYTES
  }
}

/**
 * A pool that replaces a process between two files once its heap is large. A new process must compile all code again,
 * which takes as long as twenty files, so the limit leaves room for the garbage that a file has left.
 */
export const recycledForks: PoolRunnerInitializer = { name: NAME, createPoolWorker: (options) => new RecycledWorker(options) }
