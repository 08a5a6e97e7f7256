import type { SlabAllocator } from '@mosaik/core'
import type { LogWrite } from './types.ts'

/** Returns a write that shares nothing mutable with the caller's, so the caller may reuse its buffers at once. Values that are not bytes are left for `checkWrite` to refuse. */
export function copyWrite({ reset, truncateFrom, entries, hardState, isImmutable }: LogWrite, slabs: SlabAllocator): LogWrite {
  return {
    ...(reset !== undefined && { reset: { ...reset } }),
    ...(truncateFrom !== undefined && { truncateFrom }),
    ...(entries !== undefined && {
      entries:
        isImmutable === true
          ? entries
          : entries.map(({ index, term, bytes }) => ({ index, term, bytes: bytes instanceof Uint8Array ? slabs.copy(bytes) : bytes })),
    }),
    ...(hardState !== undefined && { hardState: hardState instanceof Uint8Array ? new Uint8Array(hardState) : hardState }),
  }
}
