import { hash, timingSafeEqual } from 'node:crypto'
import { MosaikError } from '@mosaik/core'

/** A header has only ASCII, and loses the spaces at its ends. */
const TOKEN = /^[!-~][ -~]{14,}[!-~]$/

const digestOf = (text: string): Buffer => hash('sha256', text, 'buffer')

/** Returns one token or several as a list. The error omits them, because it may be logged. */
function checkedTokens(name: string, given: unknown): string[] {
  const tokens: unknown[] = [given].flat()
  if (tokens.length > 0 && tokens.every((one) => typeof one === 'string' && TOKEN.test(one))) return tokens as string[]
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `${name} must be one or more texts of at least 16 printable ASCII characters, without a space at either end; make one with "openssl rand -hex 32"`,
  )
}

/** Checks the tokens that may write and those that only read. `names` are those of their options. One of the two may be omitted. */
export function checkedTokenLists(
  names: { write: string; read: string },
  given: { write: unknown; read: unknown },
): { write: string[]; read: string[] } {
  const read = given.read === undefined ? [] : checkedTokens(names.read, given.read)
  const write = given.write === undefined && read.length > 0 ? [] : checkedTokens(names.write, given.write)
  if (!read.some((token) => write.includes(token))) return { write, read }
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `${names.read} has a token that is also in ${names.write}, so it could write; make another one`,
  )
}

/** Returns the check of an `Authorization` header. It compares hashes, so that its time reveals neither a length nor a prefix. */
export function bearerCheck(tokens: readonly string[]): (header: string | undefined) => boolean {
  const digests = tokens.map(digestOf)
  return (header = '') => {
    const given = digestOf(/^Bearer +(.*)$/i.exec(header)?.[1] ?? '')
    return digests.filter((digest) => timingSafeEqual(digest, given)).length > 0
  }
}
