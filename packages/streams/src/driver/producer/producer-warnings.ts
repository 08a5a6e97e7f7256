import type { CloseReason, Logger, PeerId } from '@mosaik/core'
import { logOnly } from '@mosaik/core/internal'
import type { ProducerSettings } from '../../config.ts'
import { isLossless, UNREAD_MS } from '../../logic/lagging.ts'
import { StreamCloseReasons } from '../../wire/protocol.ts'
import { STORE_THEM } from '../advice.ts'
import { hasConsumerLeft } from './downstream.ts'

/** The log lines of a producer about its consumers. */
export class ProducerWarnings {
  readonly #logger: Logger
  readonly #name: string
  readonly #settings: ProducerSettings
  #hasWarnedOfTypes = false
  #hasWarnedOfLateness = false
  /** The latest subscription that a rule or a ticket of either side has ended or prevented, until that consumer subscribes. */
  #refusal: { readonly consumer: PeerId; readonly detail: string } | undefined

  constructor(logger: Logger, name: string, settings: ProducerSettings) {
    this.#logger = logger
    this.#name = name
    this.#settings = settings
  }

  onRefused(consumer: PeerId, { detail, name }: CloseReason): void {
    this.#refusal = { consumer, detail: detail ?? name }
  }

  onSubscribed(consumer: PeerId): void {
    if (this.#refusal?.consumer === consumer) this.#refusal = undefined
  }

  /** Returns the likely reason why the producer has too few consumers, with the next step. */
  whyOffline(): string {
    if (this.#refusal === undefined)
      return 'a consumer needs the same name and version in defineStream, and must run on another node unless it sets includeLocal'
    const { consumer, detail } = this.#refusal
    return `a rule or a ticket keeps this node and the consumer on ${consumer} apart, so renew the ticket or change the rule\nCause: ${detail}`
  }

  blocked(consumer: PeerId): void {
    this.#logger.warn(
      "sends of %s have waited 10 s for the consumer on %s; check its link and that it reads, or close it. One that reads nothing for %d s while others wait is cut off; with lagging: 'disconnect', that happens at once",
      this.#name,
      consumer,
      UNREAD_MS / 1_000,
    )
  }

  /** Reports the first consumer that has missed the first sends, although they have waited for it. */
  late(consumer: PeerId): void {
    const { hasOnlineWhen } = this.#settings
    if (hasOnlineWhen || this.#hasWarnedOfLateness) return
    this.#hasWarnedOfLateness = true
    this.#logger.warn(
      'the consumer of %s on %s has subscribed too late for the first items; to wait for a number of consumers, set onlineWhen',
      this.#name,
      consumer,
    )
  }

  /** Reports the items that were left when a subscription ended. A consumer that is too slow warns of that itself. */
  lost(consumer: PeerId, reason: CloseReason, count: number): void {
    const isExpected = !isLossless(this.#settings.lagging) || hasConsumerLeft(reason) || reason.code === StreamCloseReasons.TooSlow.code
    this.#logger[isExpected ? 'info' : 'warn'](
      `the subscription of %s to %s has ended (%s), so %d unsent or unconfirmed items count as dropped; ${STORE_THEM}`,
      consumer,
      this.#name,
      reason.detail === undefined ? reason.name : logOnly(reason.detail),
      count,
    )
  }

  /** A slow consumer is no fault, so this is not a warning. */
  delaysClose(consumer: PeerId, count: number): void {
    this.#logger.info(
      'the producer of %s is closing, and still has %d items for the consumer on %s; it waits until that consumer has them or has read nothing for %d s, unless close() is called with a timeout',
      this.#name,
      count,
      consumer,
      UNREAD_MS / 1_000,
    )
  }

  leftAtClose(consumer: PeerId, count: number): void {
    this.#logger[this.#settings.pubSub === undefined ? 'warn' : 'info'](
      'the producer of %s has closed with %d items that %s has not received or not confirmed; await flush() before closing, and check that the consumer runs and reads',
      this.#name,
      count,
      consumer,
    )
  }

  typeMismatch(consumer: PeerId, { detail, name }: CloseReason): void {
    if (this.#hasWarnedOfTypes) return
    this.#hasWarnedOfTypes = true
    this.#logger.warn(
      '%s cannot read what the producer of %s sends; use the same definition on both nodes. Cause: %s',
      consumer,
      this.#name,
      logOnly(detail ?? name),
    )
  }
}
