import { CloseReasons, createClosing, explained, showAs, traced, waitNames, warnUnknownOptions } from '@mosaik/core'
import type { CloseReason, Link, PeerId, UniqueId, Watch } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { StreamDefinitionParts, ProducerSettings } from '../../config.ts'
import type { StreamsContext } from '../context.ts'
import { Fanout, TAKEN } from './fanout.ts'
import type { ProducerMetrics } from '../metrics.ts'
import { Downstream, SUPERSEDED } from './downstream.ts'
import { sendingStream } from '../web-streams.ts'
import type { Matcher } from '../../logic/criteria.ts'
import type { ChannelInfo, PeerCondition, Producer, Sent, Stats, StreamDef, StreamDescription, When } from '../../types.ts'
import { ConnectedPeers } from '../connected-peers.ts'
import type { Subscribe } from '../../wire/messages.ts'
import { MAX_SUBSCRIPTIONS_PER_PEER, StreamCloseReasons } from '../../wire/protocol.ts'

/** How long a close lets queues run empty before it hangs up. */
export const DRAIN_MS = 2_000
/** And how long it then waits for each consumer to hang up too. */
const HANG_UP_MS = 1_500

export interface ProducerParts {
  readonly context: StreamsContext
  readonly definition: StreamDef<unknown>
  readonly parts: StreamDefinitionParts
  readonly settings: ProducerSettings
  /** It is no longer offered; `done` when everything was delivered. */
  readonly onClose: (done: Promise<void>) => void
}

/** A new run of a consumer node knows nothing of what the one before had received. */
const RESTARTED: CloseReason = { ...CloseReasons.UnexpectedClose, detail: 'the consumer node has restarted' }

/** A candidate that has passed rules and tickets. */
export interface Admitted {
  readonly link: Link
  readonly entry: PeerEntry
  readonly subscribe: Subscribe
  readonly matches: Matcher | undefined
  readonly until: number | 'never'
}

/** The producer a user holds, and what the node's acceptor and roster tell it. */
export class StreamProducer implements Producer<unknown> {
  readonly id: StreamDef<unknown>['id']
  readonly when: When
  readonly settings: ProducerSettings
  readonly #name: string
  readonly #context: StreamsContext
  readonly #metrics: ProducerMetrics
  readonly #connectedPeers: ConnectedPeers
  readonly #fanout: Fanout
  readonly #onClose: (done: Promise<void>) => void
  readonly #withdraw: () => void
  #writable: WritableStream<unknown> | undefined
  readonly #closing = createClosing()
  /** Set while a send has waited for consumers. */
  #cancelLateWarning: (() => void) | undefined
  /** Somebody has been told that a consumer has another definition. */
  #hasWarnedOfTypes = false
  #errorWritable: (() => void) | undefined

  constructor({ context, definition, parts, settings, onClose }: ProducerParts) {
    this.id = definition.id
    this.#name = definition.name
    this.settings = settings
    this.#name = definition.name
    this.#context = context
    this.#onClose = onClose
    this.#metrics = context.metrics.producer(this.id, definition.name)
    const what = `producer of ${definition.name}`
    const { clock, logger } = context
    this.#fanout = new Fanout({
      what,
      codec: parts.codec,
      lagging: settings.lagging,
      clock,
      isOnline: () => this.#connectedPeers.isOnline,
      undelivered: (datum) => this.#undelivered(datum),
    })
    this.#connectedPeers = new ConnectedPeers({
      what,
      clock,
      logger,
      onlineWhen: settings.onlineWhen,
      channels: () => this.#fanout.downstreams,
    })
    this.when = this.#connectedPeers.when
    this.#withdraw = context.discovery.advertise({ stream: this.id, name: definition.name }) // may throw: the entry has limits
    context.metrics.producers.add(1)
  }

  get isOnline(): boolean {
    return this.#connectedPeers.isOnline
  }

  get stats(): Stats {
    const { datums, bytes, dropped } = this.#fanout
    return { datums, bytes, dropped, uptime: this.#connectedPeers.uptime }
  }

  get consumers(): readonly ChannelInfo[] {
    return this.#fanout.downstreams.map((downstream) => downstream.channel.info)
  }

  describe(): StreamDescription {
    const { id, isOnline, stats } = this
    const peers = this.#fanout.downstreams.map((downstream) => downstream.channel.info)
    return { id, name: this.#name, role: 'producer', isOnline, stats, bufferSize: this.settings.bufferSize, peers }
  }

  get writable(): WritableStream<unknown> {
    if (this.#writable === undefined) {
      const { stream, fail } = sendingStream(this, () => {
        if (this.#writable === stream) this.#writable = undefined
      })
      this.#writable = stream
      this.#errorWritable = fail
      if (this.#closing.hasBegun) fail()
    }
    return this.#writable
  }

  condition(condition: PeerCondition): Watch<boolean> {
    return this.#connectedPeers.condition(condition)
  }

  send(datum: unknown, options?: { readonly signal?: AbortSignal }): Promise<void> {
    if (options !== undefined) warnUnknownOptions(this.#context.logger, waitNames, options)
    const { signal } = options ?? {}
    const sent = this.#fanout.send(datum, signal)
    if (sent === TAKEN) return sent
    if (!this.isOnline && this.#fanout.isWaiting) this.#cancelLateWarning ??= this.#context.warnIfLate(() => this.#describeStall())
    const wait = signal === undefined ? sent : explained(sent, signal, () => `waited to send; ${this.#fanout.describeBlocker()}`)
    return traced(wait, this.send)
  }

  trySend(datum: unknown): Sent<unknown> {
    return this.#fanout.trySend(datum)
  }

  close(): Promise<void> {
    return this.#closing.run((done) => {
      this.#onClose(done)
      return this.#close()
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Ends all subscriptions without waiting for their queues, which can no longer be delivered. */
  cutOff(): void {
    for (const downstream of this.#fanout.downstreams) void downstream.end(CloseReasons.GracefulShutdown, HANG_UP_MS)
  }

  /** Does it keep a subscription by this name? Also while it closes. */
  keeps(id: UniqueId): boolean {
    return this.#fanout.downstreams.some((downstream) => downstream.isKeptAs(id))
  }

  /** Is there a place for this subscription? One that it takes over does not count. */
  hasCapacity(peerId: PeerId, key: string): 'yes' | 'no' | 'too many of this peer' {
    const others = this.#fanout.downstreams.filter((downstream) => downstream.key !== key)
    if (others.length >= this.settings.maxConsumers) return 'no'
    return others.filter((downstream) => downstream.channel.peerId === peerId).length >= MAX_SUBSCRIPTIONS_PER_PEER
      ? 'too many of this peer'
      : 'yes'
  }

  /**
   * Registers a subscription: it gets every datum from now on; or resumes one, which gets every datum that its consumer node has not
   * received. False: it cannot be resumed.
   */
  admit({ link, entry, subscribe, matches, until }: Admitted): boolean {
    const key = subscriptionKey(entry.peerId, subscribe)
    const old = this.#fanout.downstreams.find((downstream) => downstream.key === key)
    if (subscribe.resume !== undefined) {
      if (old?.resume(link, subscribe.resume, subscribe.credit) !== true) return false
      this.#admitted(old, until)
      return true
    }
    void old?.end(SUPERSEDED)
    const downstream = new Downstream({
      context: this.#context,
      metrics: this.#metrics,
      link,
      entry,
      key,
      matches,
      credit: subscribe.credit,
      bufferSize: this.settings.bufferSize,
      lagging: this.settings.lagging,
      missed: this.#fanout.missedItems.end(key),
      host: {
        onRoom: () => this.#fanout.settle(),
        onSuspended: () => this.#changed(),
        onEnded: (ended, reason, unsent) => {
          if (reason.code === CloseReasons.ProtocolViolation.code) this.#warnOfTypeMismatch(ended, reason)
          this.#remove(ended, reason.code === StreamCloseReasons.TooSlow.code ? unsent : undefined)
        },
      },
    })
    this.#fanout.add(downstream)
    this.#metrics.consumers.add(1)
    this.#admitted(downstream, until)
    return true
  }

  /** A rule or ticket refuses a peer that asks for this subscription: one that waits for it has no more reason to. */
  dismiss(peerId: PeerId, subscribe: Subscribe, reason: CloseReason): void {
    const key = subscriptionKey(peerId, subscribe)
    for (const downstream of this.#fanout.downstreams) if (downstream.key === key) downstream.endIfSuspended(reason)
  }

  rejected(): void {
    this.#metrics.rejected.add()
  }

  /** A consumer's entry or round trip may have changed: does it still satisfy the rules? */
  review(peerId: PeerId, entry: PeerEntry | undefined): void {
    if (entry === undefined) this.#fanout.missedItems.forget(peerId)
    let changed = false
    for (const downstream of this.#fanout.downstreams) {
      if (downstream.channel.peerId !== peerId) continue
      if (entry === undefined) {
        void downstream.end({ ...CloseReasons.UnknownPeer, detail: 'the consumer has left the catalog' })
        continue
      }
      changed = true
      if (entry.startedAt !== downstream.channel.entry.startedAt) downstream.endIfSuspended(RESTARTED)
      downstream.channel.entry = entry
      this.#checkPeer(downstream)
    }
    if (changed) this.#changed()
  }

  /** Round trips may have been measured: reviews those whose rules could see a difference. */
  reviewRtts(): void {
    if (this.settings.rules.require.length === 0) return
    for (const downstream of this.#fanout.downstreams) {
      const rtt = this.#context.rttOf(downstream.channel.peerId)
      if (rtt === downstream.seenRtt) continue
      downstream.seenRtt = rtt
      this.#checkPeer(downstream)
    }
  }

  #admitted(downstream: Downstream, until: number | 'never'): void {
    this.#metrics.accepted.add()
    this.#expireAt(downstream, until)
    this.#changed()
  }

  #checkPeer(downstream: Downstream): void {
    const decision = this.#context.checkPeer(this.settings.rules, downstream.channel.entry)
    if (decision.allowed) return this.#expireAt(downstream, decision.until)
    void downstream.end(decision.reason)
  }

  #expireAt(downstream: Downstream, until: number | 'never'): void {
    downstream.cancelExpiry()
    downstream.cancelExpiry = downstream.isOver ? () => {} : this.#context.atExpiry(until, () => this.#checkPeer(downstream))
  }

  #remove(downstream: Downstream, missed: number | undefined): void {
    if (!this.#fanout.downstreams.includes(downstream)) return
    this.#fanout.remove(downstream, missed)
    this.#metrics.consumers.add(-1)
    this.#changed()
  }

  #warnOfTypeMismatch({ channel }: Downstream, { detail, name }: CloseReason): void {
    if (this.#hasWarnedOfTypes) return
    this.#hasWarnedOfTypes = true
    this.#context.logger.warn(
      '%s cannot read what the producer of %s sends; give both nodes the same definition: %s',
      channel.peerId,
      this.#name,
      detail ?? name,
    )
  }

  #changed(): void {
    if (this.#closing.hasBegun) return
    this.#connectedPeers.update()
    if (this.isOnline) this.#stopLateWarning()
    this.#fanout.settle()
  }

  /** What keeps sends from being taken, if any waits. */
  #describeStall(): string | undefined {
    if (!this.#fanout.isWaiting) return undefined
    return `${this.#fanout.describeBlocker()}, and a send has waited for 10 s; consumers need the same name and version in defineStream, and another node, or includeLocal on this one`
  }

  #stopLateWarning(): void {
    this.#cancelLateWarning?.()
    this.#cancelLateWarning = undefined
  }

  #undelivered(datum: unknown): void {
    try {
      this.settings.undelivered?.(datum)
    } catch (error) {
      this.#context.logger.error('undelivered() of stream %s threw: %o', this.id, error)
    }
  }

  async #close(): Promise<void> {
    this.#withdraw()
    this.#stopLateWarning()
    this.#fanout.close()
    this.#connectedPeers.leave()
    this.#errorWritable?.()
    const reason = CloseReasons.GracefulShutdown
    const { clock } = this.#context
    await Promise.all(
      this.#fanout.downstreams.map(async (downstream) => {
        const timeout = Promise.withResolvers<void>()
        const cancel = clock.after(DRAIN_MS, timeout.resolve)
        await Promise.race([downstream.drained(), timeout.promise])
        cancel()
        await downstream.end(reason, HANG_UP_MS)
      }),
    )
    this.#connectedPeers.close()
    this.#context.metrics.producers.add(-1)
    this.#metrics.close()
  }
}

showAs(StreamProducer, ({ id, isOnline, stats, consumers }) => ({ id, isOnline, stats, consumers }))

/** A peer has one subscription for each stream and criteria. */
export function subscriptionKey(peerId: PeerId, { criteria }: Subscribe): string {
  return `${peerId} ${Buffer.from(criteria).toString('base64')}`
}
