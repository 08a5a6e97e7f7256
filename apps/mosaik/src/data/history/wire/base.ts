/** The two files of a base: its description, and its compressed bytes. docs/protocol/history.md describes them. */
import { constants, crc32, gunzipSync, gzipSync } from 'node:zlib'
import { MosaikError } from '@mosaik/node'
import type { BaseHead, ReplayStart } from '@mosaik/raft/internal'
import type { Candidate, CollectionFilter } from '../../backup/selection.ts'
import { checkFormat, HISTORY_FORMAT } from './version.ts'

/** Number of a base's bytes that one gzip member has, except for the last. */
export const MEMBER_BYTES: number = 2 ** 20

/** A whole copy of one group, at the position from which a replay starts. */
export interface Base extends ReplayStart {
  readonly name: string
  /** The index after which the entries of its first part begin. Those up to the base's own index are not replayed. */
  readonly start: number
  /** Size of the replica's bytes. */
  readonly bytes: number
  /** Compressed size of each gzip member. */
  readonly members: readonly number[]
  /** For a database: the archiver's `--only` and `--exclude`, which select among its collections. */
  readonly selection?: CollectionFilter
}

interface Description {
  readonly format: number
  readonly checksum: number
  readonly base: Base
}

/**
 * Throws if the base of a database or collection claims to be that of a state machine, such as SQLite. A state machine's base must
 * come from a node that has proved a group key, whereas any node can supply the base of a database without a secret.
 */
export function assertBaseFits({ kind }: Candidate, { machine, isOnDisk }: BaseHead): void {
  if (kind === 'group' || (machine === undefined && !isOnDisk)) return
  throw new MosaikError(
    'ERR_INVALID_DATUM',
    `a node has reported it as a ${kind}, but has sent the state of a state machine; remove that node, or leave the group out with --exclude`,
  )
}

export function encodeBase(base: Base): Uint8Array {
  const description: Description = { format: HISTORY_FORMAT, checksum: crc32(JSON.stringify(base)), base }
  return Buffer.from(`${JSON.stringify(description)}\n`)
}

/** Returns undefined if the description is damaged. Throws `ERR_UNSUPPORTED` for a later format. */
export function decodeBase(bytes: Uint8Array, file: string): Base | undefined {
  const { format, checksum, base } = parsed(bytes)
  if (typeof format !== 'number') return undefined
  checkFormat(format, file)
  return base !== undefined && crc32(JSON.stringify(base)) === checksum ? base : undefined
}

function parsed(bytes: Uint8Array): Partial<Description> {
  try {
    return Object(JSON.parse(new TextDecoder().decode(bytes))) as Partial<Description>
  } catch {
    return {}
  }
}

/** A database of gigabytes would take minutes at gzip's default level. */
export function packMember(bytes: Uint8Array): Uint8Array {
  return gzipSync(bytes, { level: constants.Z_BEST_SPEED })
}

/** Returns undefined if the member is damaged. */
export function unpackMember(member: Uint8Array): Uint8Array | undefined {
  try {
    return gunzipSync(member)
  } catch {
    return undefined
  }
}

export function storedBytesOf({ members }: Base): number {
  return members.reduce((sum, bytes) => sum + bytes, 0)
}
