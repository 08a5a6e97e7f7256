import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { canonical, decodeCanonical, isPeerId, isUniqueId, MosaikError } from '@mosaik/core'
import type { CanonicalValue } from '@mosaik/core'
import { refuserOf } from '../logic/refusal.ts'
import type { Collateral, Evidence, Platform, TeeClaims } from '../types.ts'
import { collateralFrom, collateralValue } from './collateral.ts'

/** The decoded content of an attestation ticket. */
export interface TicketContent {
  readonly claims: TeeClaims
  readonly evidence: Evidence
  readonly collateral?: Collateral
}

/** Maximum size of a ticket's content before compression. */
const MAX_CONTENT_BYTES = 128 * 1024
const MAX_CERTIFICATES = 8
const PLATFORMS: readonly Platform[] = ['tdx', 'snp', 'cca']
const refuse = refuserOf(undefined, 'ticket')

/**
 * Encodes a ticket's data: one zstd frame with the canonical CBOR of
 * `[peer, network, quotedAt, expiresAt, platform, report, certificates, collateral or null]`.
 */
export function writeTicket({ claims, evidence, collateral }: TicketContent): Uint8Array {
  const { peerId, networkId, quotedAt, expiresAt } = claims
  const { platform, report, certificates = [] } = evidence
  const shown = collateral === undefined ? null : collateralValue(collateral)
  const content = canonical([peerId, networkId, quotedAt, expiresAt, platform, report, certificates, shown])
  if (content.length > MAX_CONTENT_BYTES) {
    throw new MosaikError('ERR_TOO_LARGE', `a ticket's content has ${content.length} bytes; at most ${MAX_CONTENT_BYTES} are allowed`)
  }
  return Uint8Array.from(zstdCompressSync(content))
}

/** Decodes a ticket's data. Refuses invalid data (`malformed`), and evidence of an unknown platform (`unsupported`). */
export function readTicket(data: Uint8Array): TicketContent {
  const fields = readFields(data)
  if (!Array.isArray(fields) || fields.length !== 8) return refuse('malformed', "the ticket's content is not a list of 8 fields")
  const [peerId, networkId, quotedAt, expiresAt, platform, report, certificates, shown] = fields as readonly CanonicalValue[]
  if (!isPeerId(peerId) || !isUniqueId(networkId)) return refuse('malformed', "the ticket's peer id or network id is missing or invalid")
  if (!isTime(quotedAt) || !isTime(expiresAt)) return refuse('malformed', "the ticket's quotedAt and expiresAt must be whole numbers of ms")
  if (typeof platform !== 'string') return refuse('malformed', 'the ticket names no platform')
  if (!PLATFORMS.includes(platform as Platform))
    return refuse('unsupported', `the ticket names the unknown platform ${JSON.stringify(platform.slice(0, 20))}`)
  if (!(report instanceof Uint8Array) || !isListOfBytes(certificates)) return refuse('malformed', 'the ticket holds no evidence')
  const collateral = shown === null ? undefined : (collateralFrom(shown) ?? refuse('malformed', "the ticket's collateral is invalid"))
  return {
    claims: { peerId, networkId, quotedAt, expiresAt },
    evidence: { platform: platform as Platform, report, ...(certificates.length > 0 && { certificates }) },
    ...(collateral !== undefined && { collateral }),
  }
}

function readFields(data: Uint8Array): CanonicalValue {
  try {
    const options = { maxOutputLength: MAX_CONTENT_BYTES, info: true }
    const { buffer, engine } = zstdDecompressSync(data, options) as unknown as { buffer: Uint8Array; engine: { bytesWritten: number } }
    // Refuse bytes after the end of the zstd frame, which zstd itself ignores. Otherwise anyone could give the same
    // ticket a new id by appending bytes.
    if (engine.bytesWritten !== data.length)
      refuse('malformed', `${data.length - engine.bytesWritten} unexpected bytes follow the ticket's content`)
    return decodeCanonical(buffer)
  } catch (error) {
    if (MosaikError.is(error, 'ERR_ATTESTATION')) throw error
    return refuse('malformed', `the ticket's content cannot be read: ${(error as Error).message}`)
  }
}

function isTime(value: CanonicalValue | undefined): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

function isListOfBytes(value: CanonicalValue | undefined): value is readonly Uint8Array[] {
  return Array.isArray(value) && value.length <= MAX_CERTIFICATES && value.every((item) => item instanceof Uint8Array)
}
