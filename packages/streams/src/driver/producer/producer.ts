import { CloseReasons, createClosing, explained, showAs, traced, waitNames, warnUnknownOptions } from '@mosaik/core'
import type { CloseReason, Link, PeerId, UniqueId, Watch } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { DefinitionParts, ProducerSettings } from '../../config.ts'
import type { NodeContext } from '../context.ts'
import { Fanout, TAKEN } from './fanout.ts'
import type { ProducerMetrics } from '../metrics.ts'
import { Outlet, SUPERSEDED } from './downstream.ts'
import { sendingStream } from '../web-streams.ts'
import type { Matcher } from '../../logic/criteria.ts'
import type { ChannelInfo, PeerCondition, Producer, Sent, Stats, StreamDef, StreamDescription, When } from '../../types.ts'
import { Presence } from '../connected-peers.ts'
import type { Subscribe } from '../../wire/messages.ts'
import { MAX_SUBSCRIPTIONS_PER_PEER, StreamCloseReasons } from '../../wire/protocol.ts'

/** How long a close lets queues run empty before it hangs up. */
export const DRAIN_MS = 2_000
/** And how long it then waits for each consumer to hang up too. */
const HANG_UP_MS = 1_500

export interface ProducerParts {
  readonly context: NodeContext
  readonly definition: StreamDef<unknown>
  readonly parts: DefinitionParts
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
  readonly #context: NodeContext
  readonly #metrics: ProducerMetrics
  readonly #presence: Presence
  readonly #fanout: Fanout
  readonly #onClose: (done: Promise<void>) => void
  readonly #withdraw: () => void
  #writable: WritableStream<unknown> | undefined
  readonly #closing = createClosing()
  /** Set while a send has waited for consumers. */
  #stopSearch: (() => void) | undefined
  /** Somebody has been told that a consumer has another definition. */
  #hasToldTypes = false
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
      isOnline: () => this.#presence.isOnline,
      undelivered: (datum) => this.#undelivered(datum),
    })
    this.#presence = new Presence({
      what,
      clock,
      logger,
      onlineWhen: settings.onlineWhen,
      channels: () => this.#fanout.outlets,
    })
    this.when = this.#presence.when
    this.#withdraw = context.discovery.advertise({ stream: this.id, name: definition.name }) // may throw: the entry has limits
    context.metrics.producers.add(1)
  }

  get isOnline(): boolean {
    return this.#presence.isOnline
  }

  get stats(): Stats {
    const { datums, bytes, dropped } = this.#fanout
    return { datums, bytes, dropped, uptime: this.#presence.uptime }
  }

  get consumers(): readonly ChannelInfo[] {
    return this.#fanout.outlets.map((outlet) => outlet.channel.info)
  }

  describe(): StreamDescription {
    const { id, isOnline, stats } = this
    const peers = this.#fanout.outlets.map((outlet) => outlet.channel.info)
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
    return this.#presence.condition(condition)
  }

  send(datum: unknown, options?: { readonly signal?: AbortSignal }): Promise<void> {
    if (options !== undefined) warnUnknownOptions(this.#context.logger, waitNames, options)
    const { signal } = options ?? {}
    const sent = this.#fanout.send(datum, signal)
    if (sent === TAKEN) return sent
    if (!this.isOnline && this.#fanout.isWaiting) this.#stopSearch ??= this.#context.whenLate(() => this.#lack())
    const wait = signal === undefined ? sent : explained(sent, signal, () => `waited to send; ${this.#fanout.obstacle()}`)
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
    for (const outlet of this.#fanout.outlets) void outlet.end(CloseReasons.GracefulShutdown, HANG_UP_MS)
  }

  /** Does it keep a subscription by this name? Also while it closes. */
  keeps(id: UniqueId): boolean {
    return this.#fanout.outlets.some((outlet) => outlet.isKeptAs(id))
  }

  /** Is there a place for this subscription? One that it takes over does not count. */
  hasCapacity(peerId: PeerId, key: string): 'yes' | 'no' | 'too many of this peer' {
    const others = this.#fanout.outlets.filter((outlet) => outlet.key !== key)
    if (others.length >= this.settings.maxConsumers) return 'no'
    return others.filter((outlet) => outlet.channel.peerId === peerId).length >= MAX_SUBSCRIPTIONS_PER_PEER
      ? 'too many of this peer'
      : 'yes'
  }

  /**
   * Registers a subscription: it gets every datum from now on; or resumes one, which gets every datum that its consumer node has not
   * received. False: it cannot be resumed.
   */
  admit({ link, entry, subscribe, matches, until }: Admitted): boolean {
    const key = subscriptionKey(entry.peerId, subscribe)
    const old = this.#fanout.outlets.find((outlet) => outlet.key === key)
    if (subscribe.resume !== undefined) {
      if (old?.resume(link, subscribe.resume, subscribe.credit) !== true) return false
      this.#admitted(old, until)
      return true
    }
    void old?.end(SUPERSEDED)
    const outlet = new Outlet({
      context: this.#context,
      metrics: this.#metrics,
      link,
      entry,
      key,
      matches,
      credit: subscribe.credit,
      bufferSize: this.settings.bufferSize,
      lagging: this.settings.lagging,
      missed: this.#fanout.absences.end(key),
      host: {
        onRoom: () => this.#fanout.settle(),
        onAway: () => this.#changed(),
        onEnded: (ended, reason, unsent) => {
          if (reason.code === CloseReasons.ProtocolViolation.code) this.#tellTypes(ended, reason)
          this.#remove(ended, reason.code === StreamCloseReasons.TooSlow.code ? unsent : undefined)
        },
      },
    })
    this.#fanout.add(outlet)
    this.#metrics.consumers.add(1)
    this.#admitted(outlet, until)
    return true
  }

  /** A rule or ticket refuses a peer that asks for this subscription: one that waits for it has no more reason to. */
  dismiss(peerId: PeerId, subscribe: Subscribe, reason: CloseReason): void {
    const key = subscriptionKey(peerId, subscribe)
    for (const outlet of this.#fanout.outlets) if (outlet.key === key) outlet.endIfAway(reason)
  }

  rejected(): void {
    this.#metrics.rejected.add()
  }

  /** A consumer's entry or round trip may have changed: does it still satisfy the rules? */
  review(peerId: PeerId, entry: PeerEntry | undefined): void {
    if (entry === undefined) this.#fanout.absences.forget(peerId)
    let changed = false
    for (const outlet of this.#fanout.outlets) {
      if (outlet.channel.peerId !== peerId) continue
      if (entry === undefined) {
        void outlet.end({ ...CloseReasons.UnknownPeer, detail: 'the consumer has left the catalog' })
        continue
      }
      changed = true
      if (entry.startedAt !== outlet.channel.entry.startedAt) outlet.endIfAway(RESTARTED)
      outlet.channel.entry = entry
      this.#judge(outlet)
    }
    if (changed) this.#changed()
  }

  /** Round trips may have been measured: reviews those whose rules could see a difference. */
  reviewRtts(): void {
    if (this.settings.rules.require.length === 0) return
    for (const outlet of this.#fanout.outlets) {
      const rtt = this.#context.rttOf(outlet.channel.peerId)
      if (rtt === outlet.seenRtt) continue
      outlet.seenRtt = rtt
      this.#judge(outlet)
    }
  }

  #admitted(outlet: Outlet, until: number | 'never'): void {
    this.#metrics.accepted.add()
    this.#expireAt(outlet, until)
    this.#changed()
  }

  #judge(outlet: Outlet): void {
    const judgement = this.#context.judge(this.settings.rules, outlet.channel.entry)
    if (judgement.allowed) return this.#expireAt(outlet, judgement.until)
    void outlet.end(judgement.reason)
  }

  #expireAt(outlet: Outlet, until: number | 'never'): void {
    outlet.cancelExpiry()
    outlet.cancelExpiry = outlet.isOver ? () => {} : this.#context.atExpiry(until, () => this.#judge(outlet))
  }

  #remove(outlet: Outlet, missed: number | undefined): void {
    if (!this.#fanout.outlets.includes(outlet)) return
    this.#fanout.remove(outlet, missed)
    this.#metrics.consumers.add(-1)
    this.#changed()
  }

  #tellTypes({ channel }: Outlet, { detail, name }: CloseReason): void {
    if (this.#hasToldTypes) return
    this.#hasToldTypes = true
    this.#context.logger.warn(
      '%s cannot read what the producer of %s sends; give both nodes the same definition: %s',
      channel.peerId,
      this.#name,
      detail ?? name,
    )
  }

  #changed(): void {
    if (this.#closing.hasBegun) return
    this.#presence.update()
    if (this.isOnline) this.#endSearch()
    this.#fanout.settle()
  }

  /** What keeps sends from being taken, if any waits. */
  #lack(): string | undefined {
    if (!this.#fanout.isWaiting) return undefined
    return `${this.#fanout.obstacle()}, and a send has waited for 10 s; consumers need the same name and version in defineStream, and another node, or includeLocal on this one`
  }

  #endSearch(): void {
    this.#stopSearch?.()
    this.#stopSearch = undefined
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
    this.#endSearch()
    this.#fanout.close()
    this.#presence.leave()
    this.#errorWritable?.()
    const reason = CloseReasons.GracefulShutdown
    const { clock } = this.#context
    await Promise.all(
      this.#fanout.outlets.map(async (outlet) => {
        const timeout = Promise.withResolvers<void>()
        const cancel = clock.after(DRAIN_MS, timeout.resolve)
        await Promise.race([outlet.drained(), timeout.promise])
        cancel()
        await outlet.end(reason, HANG_UP_MS)
      }),
    )
    this.#presence.close()
    this.#context.metrics.producers.add(-1)
    this.#metrics.close()
  }
}

showAs(StreamProducer, ({ id, isOnline, stats, consumers }) => ({ id, isOnline, stats, consumers }))

/** A peer has one subscription for each stream and criteria. */
export function subscriptionKey(peerId: PeerId, { criteria }: Subscribe): string {
  return `${peerId} ${Buffer.from(criteria).toString('base64')}`
}
