import { createReadStream } from 'node:fs'
import { Argument } from '@mosaik/cli'
import { MosaikError } from '@mosaik/node'
import { inspectEvidence, readTeeTicket } from '@mosaik/tee'
import type { Collateral, Evidence } from '@mosaik/tee'

/** What a file holds: evidence alone, or a ticket, which may bring collateral. */
export interface Input {
  readonly evidence: Evidence
  readonly collateral?: Collateral
}

/** How zstd begins, and so the data of a ticket. */
const ZSTD = Buffer.from('28b52ffd', 'hex')
const SNP_REPORT_BYTES = 1184
const CBOR_TAG = 0xd9
/** Far more than any platform gives, also as hex. */
const MAX_EVIDENCE_BYTES = 2 ** 20
/** Of other files: bundles are the largest. */
const MAX_BYTES = 2 ** 26

/** The evidence, of every command that takes some. */
export function fileOperand(): Argument {
  return new Argument('<file>', "what the platform gave, or a ticket's data; - is the standard input")
}

export async function readEvidence(file: string): Promise<Input> {
  const bytes = decoded(await readBytes(file, MAX_EVIDENCE_BYTES))
  if (ZSTD.equals(bytes.subarray(0, ZSTD.length))) return readTeeTicket(bytes)
  if (!isEvidence(bytes)) {
    const message = `${file} is neither a TDX quote, an SNP report (${SNP_REPORT_BYTES} bytes), a CCA token nor a ticket`
    throw new MosaikError('ERR_ATTESTATION', message)
  }
  return { evidence: { platform: inspectEvidence(bytes).platform, report: bytes } }
}

/** Throws `ERR_INVALID_OPTION` when the file cannot be read, or has more bytes. Devices and pipes may never end. */
export async function readBytes(file: string, maxBytes: number = MAX_BYTES): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  let size = 0
  try {
    for await (const chunk of file === '-' ? process.stdin : createReadStream(file, { highWaterMark: 2 ** 20 })) {
      chunks.push(chunk as Uint8Array)
      size += (chunk as Uint8Array).length
      if (size > maxBytes) throw new Error(`it has more than ${maxBytes} bytes`)
    }
  } catch (cause) {
    throw new MosaikError('ERR_INVALID_OPTION', `${file} cannot be read: ${(cause as Error).message}`, { cause })
  }
  return Uint8Array.from(Buffer.concat(chunks))
}

/** Services and logs give evidence as hex or base64, which no platform's own bytes look like. */
function decoded(bytes: Uint8Array): Uint8Array {
  const text = Buffer.from(bytes).toString('latin1').replaceAll(/\s/g, '')
  if (/^(?:[0-9a-f]{2})+$/i.test(text)) return Uint8Array.from(Buffer.from(text, 'hex'))
  return /^[\w+/-]+={0,2}$/.test(text) ? Uint8Array.from(Buffer.from(text, 'base64')) : bytes
}

/** By what tells the platforms apart. A quote begins with its version and the type of its key. */
function isEvidence(bytes: Uint8Array): boolean {
  const [first = 0, second, third = 0] = bytes
  return bytes.length === SNP_REPORT_BYTES || first === CBOR_TAG || (first > 0 && second === 0 && third > 0)
}
