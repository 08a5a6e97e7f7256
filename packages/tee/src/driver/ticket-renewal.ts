import { type Clock, type Logger, type Metrics, MosaikError, sleep, type Ticket, type WaitOptions } from '@mosaik/core'
import { backoff, renewTickets } from '@mosaik/core/internal'
import { systemPrng } from '@mosaik/core/system'
import { lifetimeOf } from '../pki/collateral-key.ts'
import { createTeeTicket, reportDataOf } from '../ticket.ts'
import type { Collateral, CollateralStore, Evidence, QuoteProvider, TeeClaims, TicketBoard } from '../types.ts'
import { copyOfEvidence } from '../wire/copies.ts'

/** Settings for creating tickets. */
export interface TicketSettings {
  readonly board: TicketBoard
  readonly provider: QuoteProvider
  /** Lifetime of each ticket, in ms. */
  readonly lifetime: number
  readonly collateral: CollateralStore | undefined
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly logger: Logger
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
const LONGEST_FETCH_RETRY_MS = 300_000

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
  const { collateral, ends } = await collateralFor(evidence, settings, options)
  return { ticket: createTeeTicket(claims, evidence, collateral), claims, evidence, collateralEnds: ends }
}

/**
 * Fetches the collateral (the vendor's certificates and revocation lists) to include in a ticket. If that fails, the
 * ticket is created without collateral, since verifiers may have their own source.
 */
async function collateralFor(
  evidence: Evidence,
  { collateral: store, logger }: TicketSettings,
  options: WaitOptions,
): Promise<{ readonly collateral?: Collateral; readonly ends: number }> {
  if (store === undefined || evidence.platform === 'cca') return { ends: Infinity }
  try {
    const collateral = await store.fetch(evidence, options)
    return { collateral, ends: lifetimeOf(collateral).ends }
  } catch (error) {
    options.signal?.throwIfAborted()
    logger.warn(
      'the attestation ticket contains no collateral (vendor certificates and lists); only verifiers that have their own collateral will accept it: %s',
      String(error),
    )
    return { ends: 0 }
  }
}

/** Replaces each ticket halfway through its lifetime. Runs until the signal aborts or the network closes. */
export async function keepRenewed(
  settings: TicketSettings,
  first: IssuedTicket,
  signal: AbortSignal,
  publish: (issued: IssuedTicket) => void,
): Promise<void> {
  const { clock, lifetime, logger, metrics } = settings
  let issued = first
  const due = (): Promise<void> => awaitRenewal(settings, issued, signal, publish)
  const renew = async (): Promise<void> => {
    issued = await makeTicket(settings, { signal })
    publish(issued)
    metrics.counter('mosaik.tee.renewals', { result: 'renewed' }).add()
  }
  const failed = (error: unknown, delay: number): void => {
    metrics.counter('mosaik.tee.renewals', { result: 'failed' }).add()
    logger.warn('cannot renew the attestation ticket; retrying in %d ms: %s', delay, String(error))
  }
  await renewTickets({ clock, prng: systemPrng, lifetime, due, renew, failed }, signal)
}

/**
 * Waits until the ticket is due for renewal, which is after half of its lifetime.
 *
 * Meanwhile, it keeps asking the collateral store for newer collateral if the ticket needs it. Collateral is the
 * vendor's certificates and lists that a ticket includes so that it can be verified. A ticket needs newer collateral if
 * it has none, or if its collateral expires before the ticket does.
 */
async function awaitRenewal(
  settings: TicketSettings,
  issued: IssuedTicket,
  signal: AbortSignal,
  publish: (issued: IssuedTicket) => void,
): Promise<void> {
  const { clock, lifetime, logger } = settings
  const { claims, evidence } = issued
  const initial = Math.min(lifetime * FIRST_RETRY, FIRST_FETCH_RETRY_MS)
  const max = Math.min(lifetime * LONGEST_RETRY, LONGEST_FETCH_RETRY_MS)
  let ends = issued.collateralEnds
  let left = lifetime / 2
  for (const delay of backoff({ initial, factor: 2, max, jitter: 0.2 }, systemPrng)) {
    if (ends >= claims.expiresAt || delay >= left) break
    await sleep(clock, delay, { signal })
    const start = clock.now()
    try {
      const next = await withCollateral(settings, claims, evidence, { signal })
      if (next.collateralEnds > ends) publish(next)
      ends = Math.max(ends, next.collateralEnds)
    } catch (error) {
      if (signal.aborted || MosaikError.is(error, 'ERR_CLOSED')) throw error
      logger.warn('cannot add collateral (vendor certificates and lists) to the attestation ticket: %s', String(error))
    }
    left -= delay + Math.max(0, clock.now() - start)
  }
  await sleep(clock, Math.max(0, left), { signal })
}
