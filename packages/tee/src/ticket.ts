import { createHash } from 'node:crypto'
import { createTicket, isUniqueId, MosaikError, type Ticket, uniqueId, type UniqueId } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import type { Collateral, Evidence, TeeClaims } from './types.ts'
import { withoutPadding } from './wire/tdx-quote.ts'
import { readTicket, writeTicket } from './wire/ticket.ts'
import type { TicketContent } from './wire/ticket.ts'

/** Id that all attestation tickets have as their `class`, to distinguish them from other kinds of ticket. */
export const TEE_CLASS: UniqueId = uniqueId('mosaik.tee.ticket.v1')

const FIRST_LINE = 'mosaik.tee.ticket.v1'

/**
 * Returns the report data for these claims: 64 bytes that the hardware includes in its signed report. This binds the
 * report to the claims.
 *
 * The bytes are the SHA-512 of `mosaik.tee.ticket.v1`, peer id, network id, `quotedAt` and `expiresAt`, each as text
 * followed by a line feed. Throws `ERR_INVALID_OPTION` for malformed claims.
 */
export function reportDataOf(claims: TeeClaims): Uint8Array {
  const { peerId, networkId, quotedAt, expiresAt } = checkedClaims(claims)
  const lines = [FIRST_LINE, peerId, networkId, quotedAt, expiresAt]
  return Uint8Array.from(
    createHash('sha512')
      .update(lines.map((line) => `${line}\n`).join(''))
      .digest(),
  )
}

/**
 * Creates a ticket from claims and evidence without verifying them. `collateral` is included for verifiers that have none. Throws `ERR_INVALID_OPTION` for
 * malformed claims, and `ERR_TOO_LARGE` if the content exceeds 128 KiB.
 */
export function createTeeTicket(claims: TeeClaims, evidence: Evidence, collateral?: Collateral): Ticket {
  const report = evidence.platform === 'tdx' ? withoutPadding(evidence.report) : evidence.report
  const content = { claims: checkedClaims(claims), evidence: { ...evidence, report } }
  return createTicket(TEE_CLASS, writeTicket(collateral === undefined ? content : { ...content, collateral }))
}

/** Reads a ticket, or its data, without verifying anything. Throws `ERR_ATTESTATION` (`malformed`, `unsupported`) if that fails. */
export function readTeeTicket(ticket: Ticket | Uint8Array): TicketContent {
  return readTicket(ticket instanceof Uint8Array ? ticket : ticket.data)
}

function checkedClaims({ peerId, networkId, quotedAt, expiresAt }: TeeClaims): TeeClaims {
  if (!isUniqueId(networkId))
    throw new MosaikError('ERR_INVALID_OPTION', `networkId is ${JSON.stringify(networkId)}; it must be 64 hex digits`)
  return {
    peerId: check.peerId('peerId', peerId),
    networkId,
    quotedAt: check.integer('quotedAt', quotedAt, { min: 0 }),
    expiresAt: check.integer('expiresAt', expiresAt, { min: 0 }),
  }
}
