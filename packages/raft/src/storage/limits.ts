const MIB = 2 ** 20

/** Maximum size of one entry: a command or batch of 16 MiB, plus room for the group's own framing. */
export const MAX_ENTRY_BYTES: number = 17 * MIB
/** Maximum size of one call of `write`. A larger write is rejected with `ERR_TOO_LARGE`. */
export const MAX_LOG_WRITE_BYTES: number = 64 * MIB
/**
 * Maximum total size of the writes that are queued for the disk. Further writes are rejected with `ERR_TOO_LARGE` until
 * earlier ones have completed.
 */
export const MAX_WAITING_BYTES: number = 256 * MIB
/** Maximum size of one snapshot chunk. */
export const MAX_STORED_CHUNK_BYTES: number = 16 * MIB
/** Maximum size of the hard state, and of a snapshot's metadata. */
export const MAX_STATE_BYTES: number = MIB
/** Maximum length of the `owner` and `group` strings that are passed to `LogStore.open`. */
export const MAX_OWNER_LENGTH = 1024
/** Queued writes are combined into one frame of the write-ahead log until it reaches this size. */
export const WAL_BATCH_BYTES: number = 4 * MIB
/**
 * Maximum size of a segment file. A larger file is rejected without being read, since real segments are far smaller.
 */
export const MAX_SEGMENT_BYTES: number = 1024 * MIB
