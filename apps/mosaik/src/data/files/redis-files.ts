/** Recognizes the files of Redis that Mosaik cannot read, so that a command can name the way that works. */
import { constants, gunzipSync } from 'node:zlib'
import { MosaikError } from '@mosaik/node'

/** Number of bytes that are examined. It also bounds what they can decompress to. */
const START_BYTES = 1_024
const COMMAND =
  '(?:SELECT \\d+\\r?$|(?:DEL|SET|SETEX|HSET|HMSET|RPUSH|SADD|ZADD|RESTORE|P?EXPIRE(?:AT)?) +(?:[^\\s,;|]+\\r?$|[^\\s,;|]+ .*))'

export const HOW_TO_DUMP = 'dump Redis with the script in "Your data" of docs/from-redis.md'

const KINDS: readonly (readonly [start: RegExp, kind: string])[] = [
  [/^(?:REDIS\d{4}|VALKEY\d{3})/, 'an RDB snapshot of Redis'],
  [/^(?:#.*\r?\n)*\*\d+\r?\n\$\d+\r?\n/, 'an append-only file or a list of commands of Redis'],
  [/^file \S+ seq \d+ type [bhi]\b/, 'the manifest of an append-only file of Redis'],
  [new RegExp(`(?<![^])${COMMAND}(?:\\s*(?![^])|\\s+${COMMAND})`, 'm'), 'a list of commands of Redis'],
]
/** Only gzip is looked into. Other archives are known by their names. */
const ARCHIVE = /\.(?:(rdb)|aof|resp)\.(?:tar\.gz|tgz|(?:tar\.)?(?:7z|br|bz2|lz4|xz|zip|zst))$/i

/** Throws `ERR_INVALID_DATUM` if a file that begins with these bytes is a snapshot or a list of commands of Redis. */
export function refuseRedisFile(start: Buffer, file: string): void {
  const text = unzipped(start.subarray(0, START_BYTES)).toString('latin1', 0, START_BYTES)
  const archive = ARCHIVE.exec(file)
  const [, kind] = KINDS.find(([pattern]) => pattern.test(text)) ?? (archive && KINDS[archive[1] === undefined ? 1 : 0]) ?? []
  if (kind === undefined) return
  const steps = `${/\.gz$/i.test(file) || archive !== null ? 'unpack it, ' : ''}load it into a Redis server, ${HOW_TO_DUMP}, and run "mosaik map NAME import dump.json"`
  throw new MosaikError('ERR_INVALID_DATUM', `${file} is ${kind}, which mosaik cannot read; ${steps}`)
}

function unzipped(bytes: Buffer): Buffer {
  try {
    return gunzipSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH })
  } catch {
    return bytes
  }
}
