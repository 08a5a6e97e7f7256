/** The contents of a history's log: a first line, and then one record for each round. docs/protocol/history.md describes them. */
import { constants, crc32, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import type { GroupId } from '@mosaik/core'
import type { LogObstacle, LogPosition } from '@mosaik/raft/internal'
import type { Candidate } from '../../backup/selection.ts'
import type { Opened } from '../../collections/copy.ts'
import { checkFormat, HISTORY_FORMAT } from './version.ts'

export const FIRST_LINE: Uint8Array = Buffer.from(`mosaik history ${HISTORY_FORMAT}\n`)
const ANY_FIRST_LINE = /^mosaik history (\d{1,4})\n/
/** A record begins with the lengths of its head and its body, and with its checksum. */
const LENGTHS_BYTES = 8
const PREFIX_BYTES = LENGTHS_BYTES + 4
const FAST = { [constants.ZSTD_c_compressionLevel]: 1 }

/** The entries from `after` to `index` that continue one base. */
export interface Part extends LogPosition {
  readonly base: string
  readonly after: number
  /** Size of these entries in the round's body. */
  readonly bytes: number
  /** Size of all entries since the base. */
  readonly total: number
  /** Set if a member has confirmed in this round that it has no acknowledged write beyond `index`. */
  readonly isConfirmed?: true
  /** For a part that has neither entries nor a confirmation: the stamp of the last round in which it had one of them. */
  readonly idleSince?: string
  /** Why no member can continue these entries. */
  readonly ended?: LogObstacle
}

export interface GroupRound {
  readonly subject: Candidate
  /** One for each base that the archiver follows, oldest first. */
  readonly parts: readonly Part[]
  /** Why the archiver could not count the group as saved in this round. */
  readonly problem?: string
}

export type OpenedByDatabase = Readonly<Record<GroupId, readonly Opened[]>>

/** One pass over all groups. A confirmed part has each write that was acknowledged before `from`, and none that was sent after `to`. */
export interface Round {
  readonly from: number
  readonly to: number
  readonly groups: readonly GroupRound[]
  /** The collections that the members of each database had open at the archiver's last poll. */
  readonly opened?: OpenedByDatabase | undefined
}

export interface DecodedRound extends Round {
  /** The compressed entries. See `entriesIn`. */
  readonly body: Uint8Array
}

export interface DecodedLog {
  readonly rounds: readonly DecodedRound[]
  /** The length of the file up to the end of its last good round. */
  readonly goodBytes: number
  /** Whether anything follows that round, or there is none. */
  readonly isCutShort: boolean
}

/** Encodes the rounds of one log. Each head is compressed with the previous one as its dictionary, so an idle group takes a few bytes. */
export class RoundEncoder {
  #previous: Buffer | undefined
  #opened: OpenedByDatabase | undefined

  /** `entries` are those of all parts, in their order. */
  encode(round: Round, entries: readonly Uint8Array[]): Buffer {
    // A database may have thousands of collections, so a head has `opened` only if that has changed.
    const json = Buffer.from(JSON.stringify({ ...round, opened: round.opened === this.#opened ? undefined : round.opened }))
    this.#opened = round.opened
    const head = zstdCompressSync(json, this.#previous && { dictionary: this.#previous })
    const plain = Buffer.concat(entries)
    const body = plain.length === 0 ? plain : zstdCompressSync(plain, { params: FAST })
    this.#previous = json
    const record = Buffer.concat([Buffer.alloc(PREFIX_BYTES), head, body])
    record.writeUInt32BE(head.length, 0)
    record.writeUInt32BE(body.length, 4)
    record.writeUInt32BE(checksumOf(record), LENGTHS_BYTES)
    return record
  }
}

/** Decodes a log up to its first incomplete or damaged round. Throws `ERR_UNSUPPORTED` for a later format. */
export function decodeLog(contents: Uint8Array, file: string): DecodedLog {
  const bytes = Buffer.from(contents.buffer, contents.byteOffset, contents.length)
  const [line, format] = ANY_FIRST_LINE.exec(bytes.toString('latin1', 0, 2 * FIRST_LINE.length)) ?? []
  if (line === undefined) return { rounds: [], goodBytes: 0, isCutShort: true }
  checkFormat(Number(format), file)
  const rounds: DecodedRound[] = []
  let previous: Buffer | undefined
  let at = line.length
  while (at + PREFIX_BYTES <= bytes.length) {
    const bodyAt = at + PREFIX_BYTES + bytes.readUInt32BE(at)
    const end = bodyAt + bytes.readUInt32BE(at + 4)
    if (end > bytes.length || checksumOf(bytes.subarray(at, end)) !== bytes.readUInt32BE(at + LENGTHS_BYTES)) break
    previous = zstdDecompressSync(bytes.subarray(at + PREFIX_BYTES, bodyAt), previous && { dictionary: previous })
    rounds.push({ opened: rounds.at(-1)?.opened, ...(JSON.parse(previous.toString()) as Round), body: bytes.subarray(bodyAt, end) })
    at = end
  }
  return { rounds, goodBytes: at, isCutShort: at < bytes.length || rounds.length === 0 }
}

function checksumOf(record: Buffer): number {
  return crc32(record.subarray(PREFIX_BYTES), crc32(record.subarray(0, LENGTHS_BYTES)))
}

/** Returns the entries of each part of a round. */
export function entriesIn({ groups, body }: DecodedRound): Map<Part, Uint8Array> {
  const plain = body.length === 0 ? body : zstdDecompressSync(body)
  const entries = new Map<Part, Uint8Array>()
  let at = 0
  for (const part of groups.flatMap(({ parts }) => parts)) {
    entries.set(part, plain.subarray(at, at + part.bytes))
    at += part.bytes
  }
  return entries
}
