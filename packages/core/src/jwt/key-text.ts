// Reads keys in the forms that files, environment variables and YAML give them.
import { isObject } from './json.ts'

const PEM_BLOCK = /(-----BEGIN [A-Z\d ]+-----)([^-]*)(-----END [A-Z\d ]+-----)/g

/** Decodes a file as UTF-8, or as UTF-16 if its byte order mark says so. */
export function keyFileText(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return new TextDecoder('utf-16le').decode(bytes)
  return new TextDecoder(bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : 'utf-8').decode(bytes)
}

/** Returns the JWK in a text, or its PEM without comments, indentation and escapes, or undefined if it has neither. */
export function parseKeyText(text: string): Readonly<Record<string, unknown>> | string | undefined {
  const blocks = [...text.matchAll(PEM_BLOCK)]
    .filter((block) => !isCommentedOut(block))
    .map(([, begin, body = '', end]) => `${begin}\n${body.replaceAll(/\\+[nr]|\s/g, '')}\n${end}\n`)
  if (blocks.length > 0) return blocks.join('')
  try {
    const value: unknown = JSON.parse(text.trim())
    return isObject(value) ? value : undefined
  } catch {
    return undefined
  }
}

/** Whether a block's first line starts with a usual comment mark, or its first and last lines have the same prefix. */
function isCommentedOut({ input, index, 2: body = '' }: RegExpExecArray): boolean {
  const prefix = lastLine(input.slice(0, index))
  return /^(?:#|\/\/|;)/.test(prefix) || (prefix !== '' && prefix === lastLine(body))
}

function lastLine(text: string): string {
  return (text.split(/\\[nr]|[\n\r]/).at(-1) ?? '').trim()
}

/** Whether a text holds a certificate, a public key or a set of them, even a damaged PEM. */
export function isPublicKeyText(text: string): boolean {
  if (/-----BEGIN [A-Z\d ]*(?:PUBLIC KEY|CERTIFICATE)/.test(text)) return true
  const value = parseKeyText(text)
  return isObject(value) && [value['keys'] ?? value].flat().some((key) => isObject(key) && 'kty' in key && !('k' in key || 'd' in key))
}
