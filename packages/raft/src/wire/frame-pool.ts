// A member that brings another member up to date sends it the whole state in large frames. V8 starts a full garbage
// collection for every 64 MiB of new buffers, and such a collection is expensive when the state is large. This pool
// therefore reuses the buffers of those frames.

/** Frames up to this size are not pooled. */
const MIN_BYTES = 64 * 1024
/** Size of a pooled buffer: a snapshot chunk or a full append, plus headers. Larger frames are not pooled. */
const BUFFER_BYTES = 288 * 1024
/** Maximum number of unused buffers that the process keeps. Further ones are left to the garbage collector. */
const MAX_SPARE = 16

const spare: ArrayBuffer[] = []
const inUse = new WeakSet<ArrayBufferLike>()

/**
 * Returns uninitialised memory for a frame that is sent exactly once. The caller must not read the frame after passing
 * it to `send`, because the memory is reused once the frame has been sent.
 */
export function allocateSingleUse(size: number): Buffer {
  if (size <= MIN_BYTES || size > BUFFER_BYTES) return Buffer.allocUnsafe(size)
  const buffer = spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES).buffer
  inUse.add(buffer)
  return Buffer.from(buffer, 0, size)
}

/** Returns the memory of a sent frame to the pool. Does nothing unless the memory came from `allocateSingleUse`. */
export function recycle({ buffer }: Uint8Array): void {
  if (inUse.delete(buffer) && spare.length < MAX_SPARE) spare.push(buffer as ArrayBuffer)
}
