import type { UniqueId } from '../id/types.ts'
import { uniqueId } from '../id/unique-id.ts'
import { jwtRefusal } from './refusal.ts'
import { isObject } from './json.ts'

/** The ticket class of all JWT tickets. */
export const JWT_CLASS: UniqueId = uniqueId('mosaik.tickets.jwt.v1')

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Maximum size of a token in bytes. Larger tokens are rejected without being parsed. */
export const MAX_TOKEN_BYTES: number = 16 * 1024

/** The parts of a token that has not been verified yet. `signed` holds the bytes that the signature covers. */
export interface ParsedToken {
  readonly header: Readonly<Record<string, unknown>>
  readonly payload: string
  readonly signed: Uint8Array
  readonly signature: Uint8Array
}

/**
 * Parses the compact serialization (RFC 7515 section 3.1) strictly: three parts, each in canonical base64url without
 * padding.
 */
export function parseToken(data: Uint8Array): ParsedToken {
  if (data.length > MAX_TOKEN_BYTES) throw jwtRefusal('too-large', `the token has ${data.length} bytes; the limit is ${MAX_TOKEN_BYTES}`)
  const parts = Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('latin1').split('.', 4)
  if (parts.length !== 3) throw jwtRefusal('malformed', 'a token must have three parts separated by dots')
  const [head, payload, tail] = parts as [string, string, string]
  const header = parseObject(head, 'header')
  return { header, payload, signed: data.subarray(0, head.length + 1 + payload.length), signature: fromBase64url(tail, 'signature') }
}

export function parsePayload(payload: string): Readonly<Record<string, unknown>> {
  return parseObject(payload, 'payload')
}

/** Returns the string that is signed: `base64url(header).base64url(payload)`. */
export function signingInput(header: object, payload: object): string {
  return `${toBase64url(JSON.stringify(header))}.${toBase64url(JSON.stringify(payload))}`
}

export function toBase64url(data: Uint8Array | string): string {
  return Buffer.from(data as string).toString('base64url')
}

function parseObject(part: string, name: string): Readonly<Record<string, unknown>> {
  let value: unknown
  try {
    value = JSON.parse(utf8.decode(fromBase64url(part, name)))
  } catch (error) {
    throw jwtRefusal(
      'malformed',
      `the token's ${name} is not base64url-encoded UTF-8 JSON (${error instanceof Error ? error.name : 'error'})`,
    )
  }
  if (!isObject(value)) throw jwtRefusal('malformed', `the token's ${name} is not a JSON object`)
  return value
}

/**
 * Decodes canonical base64url. Node's decoder tolerates padding, stray characters and spare bits, so the result is
 * re-encoded and compared with the input.
 */
function fromBase64url(text: string, name: string): Uint8Array {
  const bytes = Buffer.from(text, 'base64url')
  if (text === '' || bytes.toString('base64url') !== text)
    throw jwtRefusal('malformed', `the token's ${name} is not canonical base64url without padding`)
  return bytes
}
