import { verify } from 'node:crypto'
import type { KeyObject } from 'node:crypto'

const MESSAGE =
  /^-----BEGIN PGP SIGNED MESSAGE-----\r?\n(?:.+\r?\n)*\r?\n([^]*?)\r?\n-----BEGIN PGP SIGNATURE-----\r?\n(?:.+\r?\n)*\r?\n([\w+/=\s]+?)(?:\n=\S{4}\s*)?\n-----END PGP SIGNATURE-----/
const VERSION = 4
const TEXT = 1
const RSA = 1
const SIGNATURE = 2
const HASHES: Readonly<Record<number, string>> = { 8: 'sha256', 9: 'sha384', 10: 'sha512' }

interface Signature {
  readonly hash: string
  /** The signature packet's own signed fields. They are appended to the text when the signature is verified. */
  readonly suffix: Buffer
  readonly value: Buffer
}

/**
 * Verifies an OpenPGP cleartext-signed message (RFC 9580 section 7), and returns its text. Debian and Ubuntu publish
 * their indexes in this form. Returns undefined unless one of the RSA `keys` has signed the message. The owner and
 * expiry of a key are not checked; the caller's list of keys decides what is trusted.
 */
export function verifiedText(message: string, keys: readonly KeyObject[]): string | undefined {
  const [, body = '', armor = ''] = MESSAGE.exec(message) ?? []
  const text = body.replaceAll(/^- /gm, '')
  const signed = Buffer.from(text.replaceAll(/[ \t\r]*$/gm, '').replaceAll('\n', '\r\n'))
  try {
    const signatures = readSignatures(Buffer.from(armor, 'base64'))
    return signatures.some((one) => keys.some((key) => isSignedBy(signed, one, key))) ? text : undefined
  } catch {
    return undefined // The signature packets are truncated, so the message counts as unsigned.
  }
}

function isSignedBy(text: Buffer, { hash, suffix, value }: Signature, key: KeyObject): boolean {
  const bytes = (key.asymmetricKeyDetails?.modulusLength ?? 0) / 8
  const padded = Buffer.concat([Buffer.alloc(Math.max(0, bytes - value.length)), value])
  return verify(hash, Buffer.concat([text, suffix]), key, padded)
}

/**
 * Parses the signature packets. Skips signatures with an unsupported version or algorithm. Like a signature by an
 * unknown key, such a signature is not an error.
 */
function readSignatures(packets: Buffer): readonly Signature[] {
  const signatures: Signature[] = []
  for (let at = 0; at < packets.length;) {
    const { tag, start, end } = packetAt(packets, at)
    if (tag === SIGNATURE) signatures.push(...readSignature(packets.subarray(start, end)))
    at = end
  }
  return signatures
}

function readSignature(packet: Buffer): readonly Signature[] {
  const hash = HASHES[packet[3] ?? 0]
  if (packet[0] !== VERSION || packet[1] !== TEXT || packet[2] !== RSA || hash === undefined) return []
  const hashed = 6 + packet.readUInt16BE(4)
  // Skip the unhashed subpackets and the two-byte digest prefix to reach the signature value (OpenPGP packet layout).
  const value = hashed + 2 + packet.readUInt16BE(hashed) + 2
  const trailer = Buffer.from([VERSION, 0xff, 0, 0, 0, 0])
  trailer.writeUInt32BE(hashed, 2)
  return [{ hash, suffix: Buffer.concat([packet.subarray(0, hashed), trailer]), value: packet.subarray(value + 2) }]
}

function packetAt(packets: Buffer, at: number): { readonly tag: number; readonly start: number; readonly end: number } {
  const [head = 0, first = 0] = packets.subarray(at)
  if ((head & 0x40) === 0) {
    const bytes = 2 ** (head & 3)
    const start = at + 1 + bytes
    return { tag: (head >> 2) & 15, start, end: start + packets.readUIntBE(at + 1, Math.min(bytes, 4)) }
  }
  const [bytes, length] =
    first < 192 ? [1, first] : first < 224 ? [2, packets.readUInt16BE(at + 1) - 0xc000 + 192] : [5, packets.readUInt32BE(at + 2)]
  return { tag: head & 63, start: at + 1 + bytes, end: at + 1 + bytes + length }
}
