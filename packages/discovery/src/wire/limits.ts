/**
 * Limits of one entry. A change of this node's entry that exceeds one throws `ERR_TOO_LARGE`; a peer's entry that does
 * is malformed.
 */
export const MAX_TAGS = 4096
export const MAX_ENTRY_STREAMS = 4096
export const MAX_GROUPS = 4096
export const MAX_TICKETS = 256
export const MAX_TICKET_BYTES: number = 128 * 1024
export const MAX_ENTRY_ADDRESSES = 32
/** Largest encoded details of one entry. */
export const MAX_DETAILS_BYTES: number = 512 * 1024
/** Largest details that an announcement carries. Gossiping short details costs less than a fetch by every node. */
export const MAX_ANNOUNCED_BYTES = 1024
/** Largest encoded head of a statement. */
export const MAX_HEAD_BYTES = 256

/**
 * Most live entries of other peers that a node keeps, including manually inserted ones. Further peers are refused and
 * counted.
 */
export const MAX_CATALOG_PEERS = 16_384
/** Most departures that a node remembers. The oldest is evicted first. */
export const MAX_TOMBSTONES = 4096
/** Largest total size of the details of all entries. */
export const MAX_CATALOG_BYTES: number = 64 * 1024 * 1024

/** Largest sync message. */
export const MAX_SYNC_MESSAGE_BYTES: number = 1024 * 1024
/** A page of statements ends when it reaches this size, or `PAGE_STATEMENTS`. */
export const PAGE_BYTES: number = 64 * 1024
export const PAGE_STATEMENTS = 256
/** Most statements requested in one fetch. */
export const MAX_FETCH = 256
export const MAX_SUSPICIONS_PER_MESSAGE = 4096
/** Largest ping message. A ping has no payload. */
export const MAX_PING_BYTES = 64
/** Most pings on one link. */
export const MAX_PINGS = 16
