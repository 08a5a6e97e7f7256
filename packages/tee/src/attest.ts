import { createWatch, MosaikError, noMetrics } from '@mosaik/core'
import type { ApplicationLogger, Clock, Duration, Metrics, Ticket, WaitOptions, Watch } from '@mosaik/core'
import { check, createScope, HeldTickets } from '@mosaik/core/internal'
import { systemClock } from '@mosaik/core/system'
import { holdTicket, keepRenewed, makeTicket } from './driver/ticket-renewal.ts'
import { hourlyWarnings, teeLogger } from './driver/warnings.ts'
import { checkNames } from './logic/options.ts'
import type { CollateralStore, Evidence, QuoteProvider, TicketBoard } from './types.ts'
import { copyOfEvidence } from './wire/copies.ts'

export interface AttestOptions extends WaitOptions {
  /**
   * The source of the evidence: `tsmProvider()` in a real guest, or the `provider` of a mock in a test.
   *
   * @example
   * ```ts
   * import { attest } from 'mosaik/tee'
   * import { createMockTee } from 'mosaik/tee/testing'
   *
   * await using attestation = await attest(network.discovery, { provider: createMockTee().provider })
   * ```
   */
  provider: QuoteProvider
  /** Lifetime of each ticket. A ticket is renewed after a third of it. Default '720m', at least '1s'. */
  lifetime?: Duration
  /**
   * Source of the collateral (the vendor's certificates and revocation lists) to include in tickets. Verifiers need it
   * if they have no source of their own. Default: tickets include no collateral.
   */
  collateral?: CollateralStore
  /** Clock for renewals, for example `endpoint.clock`. Default: the system clock. */
  clock?: Pick<Clock, 'now' | 'after'>
  /** Receives a warning when a renewal fails, and then at most hourly. Default: the node's logger, or stderr without a node. */
  logger?: ApplicationLogger
  /** Registry in which renewals are counted, as `mosaik.tee.renewals{result}`. */
  metrics?: Metrics
}

/** This node's attestation ticket, renewed until it is closed. */
export interface Attestation extends AsyncDisposable {
  readonly ticket: Watch<Ticket>
  /** The hardware's attestation report in the current ticket. */
  readonly evidence: Evidence
  /** Stops renewal and removes the tickets from this node's entry. Idempotent. */
  close(): Promise<void>
}

const OPTIONS = [
  'provider',
  'lifetime',
  'collateral',
  'clock',
  'logger',
  'metrics',
  'signal',
] as const satisfies readonly (keyof AttestOptions)[]

/**
 * Lets this node prove to its peers what it runs. The function obtains a hardware-signed report (evidence), and
 * publishes it as a ticket (a credential) in this node's catalog entry. Rejects with `ERR_TEE_UNAVAILABLE` if the first
 * evidence cannot be produced.
 *
 * The ticket is renewed until the returned attestation is closed. Earlier tickets stay until they expire, at most three
 * in all. A failed renewal is logged, counted in the metrics, and retried at least once a minute.
 *
 * A ticket may include collateral: the vendor's certificates and revocation lists, which peers need to verify the
 * evidence. If the collateral is missing or expires before the ticket, it is fetched again, with increasing delays.
 * Once collateral that lasts longer arrives, the ticket is replaced.
 *
 * @example
 * ```ts
 * import { attest, tsmProvider } from 'mosaik/tee'
 *
 * await using attestation = await attest(network.discovery, { provider: await tsmProvider() })
 * ```
 */
export async function attest(board: TicketBoard, options: AttestOptions): Promise<Attestation> {
  checkNames('options', options, OPTIONS)
  const provider = check.having('provider', options.provider, ['quote'])
  if (provider === undefined) throw new MosaikError('ERR_INVALID_OPTION', 'provider is missing; use tsmProvider(), or a mock')
  const held = new HeldTickets({
    addTicket: (ticket) => (board.addTicket === undefined ? board.replaceTicket(ticket) : board.addTicket(ticket)),
    noteTicket: (id, period) => board.noteTicket?.(id, period),
    removeTicket: (id) => board.removeTicket(id),
  })
  const clock = options.clock ?? systemClock
  const settings = {
    held,
    board,
    provider,
    lifetime: check.duration('lifetime', options.lifetime, { min: '1s', default: '720m' }),
    collateral: check.having('collateral', options.collateral, ['fetch']),
    clock,
    warn: hourlyWarnings<'renewal' | 'collateral'>(teeLogger(options.logger ?? board.endpoint?.logger), clock),
    metrics: options.metrics ?? noMetrics,
  }
  const first = await makeTicket(settings, options)
  holdTicket(settings, first)
  // The tickets of an earlier attestation must go.
  if (board.addTicket !== undefined) board.replaceTicket(first.ticket)
  const [ticket, scope] = [createWatch(first.ticket), createScope()]
  let { evidence } = first
  scope.spawn((signal) =>
    keepRenewed(settings, first, signal, (next) => {
      evidence = next.evidence
      ticket.set(next.ticket)
    }),
  )
  scope.add(() => {
    ticket.close()
    held.withdraw()
  })
  const close = (): Promise<void> => scope.close()
  return {
    ticket,
    get evidence() {
      return copyOfEvidence(evidence)
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}
