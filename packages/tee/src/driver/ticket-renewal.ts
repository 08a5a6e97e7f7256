import { type Clock, type Metrics, MosaikError, sleep, type Ticket, type WaitOptions } from '@mosaik/core'
import { backoff, createScope, deadline, type HeldTickets, renewTickets, type Scope } from '@mosaik/core/internal'
import { systemPrng } from '@mosaik/core/system'
import { lifetimeOf } from '../pki/collateral-key.ts'
import { createTeeTicket, reportDataOf } from '../ticket.ts'
import type { Collateral, CollateralStore, Evidence, QuoteProvider, TeeClaims, TicketBoard } from '../types.ts'
import { copyOfEvidence } from '../wire/copies.ts'
import { expiryText, type Warn } from './warnings.ts'

/** Settings for creating tickets. */
export interface TicketSettings {
  readonly board: TicketBoard
  readonly held: HeldTickets
  readonly provider: QuoteProvider
  /** Lifetime of each ticket, in ms. */
  readonly lifetime: number
  readonly collateral: CollateralStore | undefined
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly warn: Warn<'renewal' | 'collateral'>
  readonly metrics: Metrics
}

export interface IssuedTicket {
  readonly ticket: Ticket
  readonly claims: TeeClaims
  readonly evidence: Evidence
  /**
   * Time at which the ticket's collateral expires. Collateral is the hardware vendor's certificates and revocation
   * lists, which are needed to verify the ticket.
   *
   * The time is 0 if fetching the collateral failed, and infinite if the ticket is not meant to contain collateral.
   */
  readonly collateralEnds: number
}

/** Initial and maximum delay between attempts to fetch collateral, as fractions of the ticket's lifetime. */
const FIRST_RETRY = 1 / 256
const LONGEST_RETRY = 1 / 16
/**
 * Upper limits on the delay before retrying a failed fetch of collateral (the vendor's certificates and revocation
 * lists), in ms. `FIRST_FETCH_RETRY_MS` limits the delay before the first retry. Later delays grow, up to
 * `LONGEST_FETCH_RETRY_MS`.
 *
 * The delays must stay short, because peers may refuse this node's attestation ticket as long as the ticket has no
 * collateral.
 */
const FIRST_FETCH_RETRY_MS = 10_000
const LONGEST_FETCH_RETRY_MS = 50_000
/** Longest time for which a renewal waits for the hardware, in ms. */
const QUOTE_MS = 60_000

export async function makeTicket(settings: TicketSettings, { signal }: WaitOptions): Promise<IssuedTicket> {
  const { board, provider, lifetime, clock } = settings
  const options = signal === undefined ? {} : { signal }
  const { peerId, networkId } = board.me
  const quotedAt = clock.now()
  const claims = { peerId, networkId, quotedAt, expiresAt: quotedAt + Math.round(lifetime) }
  const evidence = copyOfEvidence(await provider.quote(reportDataOf(claims), options))
  return withCollateral(settings, claims, evidence, options)
}

async function withCollateral(
  settings: TicketSettings,
  claims: TeeClaims,
  evidence: Evidence,
  options: WaitOptions,
): Promise<IssuedTicket> {
  const { collateral, ends } = await collateralFor(claims, evidence, settings, options)
  return { ticket: createTeeTicket(claims, evidence, collateral), claims, evidence, collateralEnds: ends }
}

/**
 * Fetches the collateral (the vendor's certificates and revocation lists) to include in a ticket. If that fails, the
 * ticket is created without collateral, since verifiers may have their own source.
 */
async function collateralFor(
  claims: TeeClaims,
  evidence: Evidence,
  { collateral: store, clock, warn }: TicketSettings,
  options: WaitOptions,
): Promise<{ readonly collateral?: Collateral; readonly ends: number }> {
  if (store === undefined || evidence.platform === 'cca') return { ends: Infinity }
  try {
    const collateral = await store.fetch(evidence, options)
    return { collateral, ends: lifetimeOf(collateral).ends }
  } catch (error) {
    options.signal?.throwIfAborted()
    warn(
      'collateral',
      'the attestation ticket contains no collateral (vendor certificates and lists); only verifiers that have their own collateral will accept it. It %s: %s',
      expiryText(claims.expiresAt, clock.now()),
      String(error),
    )
    return { ends: 0 }
  }
}

export function holdTicket({ held, lifetime, clock }: TicketSettings, { ticket, claims }: IssuedTicket): void {
  held.add(ticket, { expiresAt: claims.expiresAt, lifetime }, clock.now())
}

/** Renews the ticket until the signal aborts or the network closes. */
export async function keepRenewed(
  settings: TicketSettings,
  first: IssuedTicket,
  signal: AbortSignal,
  onPublished: (issued: IssuedTicket) => void,
): Promise<void> {
  const { clock, held, warn, metrics } = settings
  const provider = withDeadline(settings, signal)
  const complete = (issued: IssuedTicket): Scope => {
    const scope = createScope()
    scope.spawn((ended) => completeCollateral(settings, issued, ended, onPublished))
    return scope
  }
  let completing = complete(first)
  const renew = async (): Promise<void> => {
    const issued = await makeTicket({ ...settings, provider }, { signal })
    signal.throwIfAborted()
    holdTicket(settings, issued)
    void completing.close()
    completing = complete(issued)
    onPublished(issued)
    metrics.counter('mosaik.tee.renewals', { result: 'renewed' }).add()
  }
  const failed = (error: unknown, delay: number): void => {
    metrics.counter('mosaik.tee.renewals', { result: 'failed' }).add()
    warn(
      'renewal',
      'cannot renew the attestation ticket, which %s; peers refuse this node from then on; retrying in %d ms: %s',
      expiryText(held.expiresAt, clock.now()),
      delay,
      String(error),
    )
  }
  await renewTickets({ clock, prng: systemPrng, held, renew, failed }, signal).finally(() => completing.close())
}

function withDeadline({ provider, clock, lifetime }: TicketSettings, ended: AbortSignal): QuoteProvider {
  const ms = Math.min(Math.ceil(lifetime / 2), QUOTE_MS)
  const late = (): Error => new MosaikError('ERR_TIMEOUT', `the provider has returned no evidence within ${ms} ms`)
  return {
    platform: provider.platform,
    quote: (data) => deadline(clock, ms, (signal) => provider.quote(data, { signal }), late, { signal: ended }),
  }
}

/**
 * Keeps asking the collateral store for newer collateral while the newest ticket needs it. Collateral is the
 * vendor's certificates and lists that a ticket includes so that it can be verified. A ticket needs newer collateral if
 * it has none, or if its collateral expires before the ticket does.
 */
async function completeCollateral(
  settings: TicketSettings,
  issued: IssuedTicket,
  signal: AbortSignal,
  onPublished: (issued: IssuedTicket) => void,
): Promise<void> {
  const { clock, held, lifetime, warn } = settings
  const { claims, evidence } = issued
  const initial = Math.min(lifetime * FIRST_RETRY, FIRST_FETCH_RETRY_MS)
  const max = Math.min(lifetime * LONGEST_RETRY, LONGEST_FETCH_RETRY_MS)
  let ends = issued.collateralEnds
  for (const delay of backoff({ initial, factor: 2, max, jitter: 0.2 }, systemPrng)) {
    if (ends >= claims.expiresAt || clock.now() >= claims.expiresAt) return
    await sleep(clock, delay, { signal })
    try {
      const next = await withCollateral(settings, claims, evidence, { signal })
      signal.throwIfAborted()
      if (next.collateralEnds <= ends) continue
      held.amend(next.ticket)
      ends = next.collateralEnds
      onPublished(next)
    } catch (error) {
      if (signal.aborted || MosaikError.is(error, 'ERR_CLOSED')) return
      warn(
        'collateral',
        'cannot add collateral (vendor certificates and lists) to the attestation ticket, which %s: %s',
        expiryText(claims.expiresAt, clock.now()),
        String(error),
      )
    }
  }
}
