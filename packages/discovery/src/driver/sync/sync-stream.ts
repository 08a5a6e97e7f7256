import {
  type ByteStream,
  type Clock,
  type CloseReason,
  CloseReasons,
  createLink,
  type ErrorCode,
  type Link,
  MosaikError,
} from '@mosaik/core'
import type { OutgoingStatement, WantedStatement } from '../../logic/sync/delta.ts'
import { MAX_SYNC_MESSAGE_BYTES, PAGE_BYTES, PAGE_STATEMENTS } from '../../wire/limits.ts'
import { ClockSkew } from '../../wire/protocols.ts'
import { toWire, type WireStatement } from '../../wire/statement.ts'
import { decodeSync, encodeSync, type SyncMessage } from '../../wire/sync.ts'
import type { DiscoveryMetrics } from '../metrics.ts'

/** Time to wait for the peer's next message, ms. */
const IDLE_TIMEOUT_MS = 10_000

type Page = Extract<SyncMessage, { type: 'statements' }>

/** Sends and receives the typed messages of one sync exchange over one link. */
export class SyncStream {
  readonly link: Link
  readonly #clock: Clock
  readonly #metrics: DiscoveryMetrics
  readonly #signal: AbortSignal

  constructor(stream: ByteStream, clock: Clock, metrics: DiscoveryMetrics, signal: AbortSignal) {
    this.#clock = clock
    this.#metrics = metrics
    this.#signal = signal
    this.link = createLink(stream, { clock, maxMessageBytes: MAX_SYNC_MESSAGE_BYTES, firstMessageMs: IDLE_TIMEOUT_MS })
  }

  async send(message: SyncMessage): Promise<void> {
    const bytes = encodeSync(message)
    this.#metrics.messagesSent.add()
    this.#metrics.bytesSent.add(bytes.length)
    if (this.link.send(bytes) || this.link.ended !== undefined) return
    await new Promise<void>((resolve) => {
      this.link.onReady = resolve
      void this.link.closed.then(() => resolve())
    })
  }

  /** Returns the next message. Throws `ERR_PROTOCOL` unless it has one of these types. */
  async receive<T extends SyncMessage['type']>(...types: readonly T[]): Promise<Extract<SyncMessage, { type: T }>> {
    const cancel = this.#clock.after(IDLE_TIMEOUT_MS, () =>
      this.link.abort({ ...CloseReasons.Timeout, detail: `the catalog sync received no message within ${IDLE_TIMEOUT_MS} ms` }),
    )
    try {
      const bytes = await this.link.receive({ signal: this.#signal })
      this.#metrics.bytesReceived.add(bytes.length)
      const message = decodeSync(bytes)
      if (!(types as readonly string[]).includes(message.type))
        throw new MosaikError(
          'ERR_PROTOCOL',
          `expected a sync message of type ${types.join(' or ')}, but received one of type ${message.type}`,
        )
      return message as Extract<SyncMessage, { type: T }>
    } finally {
      cancel()
    }
  }

  /** Waits for the peer to close the link, and aborts the link after `IDLE_TIMEOUT_MS`. */
  async finished(): Promise<void> {
    const cancel = this.#clock.after(IDLE_TIMEOUT_MS, () => this.link.abort(CloseReasons.Timeout))
    await this.link.closed
    cancel()
  }

  /**
   * Sends `parcels`, which are signed catalog entries and departure notices, split into pages. The last page also
   * carries `wanted`: the entries and notices that this node requests from the peer in return.
   */
  async sendPages(parcels: readonly OutgoingStatement[], wanted: readonly WantedStatement[] = []): Promise<void> {
    let statements: WireStatement[] = []
    let size = 0
    for (const { statement, withDetails } of parcels) {
      const wire = toWire(statement, withDetails)
      const bytes = wire[0].length + wire[1].length + (wire[2]?.length ?? 0)
      if (statements.length > 0 && (statements.length >= PAGE_STATEMENTS || size + bytes > PAGE_BYTES)) {
        await this.send({ type: 'statements', more: true, wanted: [], statements })
        statements = []
        size = 0
      }
      statements.push(wire)
      size += bytes
    }
    await this.send({ type: 'statements', more: false, wanted, statements })
  }

  /**
   * Receives the peer's catalog entries and departure notices, which arrive in several messages (pages), and passes
   * each page's content to `take`. Returns the entries that the peer requests in return; the last page lists them.
   *
   * Pass `first` if the first page has already been received.
   */
  async receivePages(
    take: (statements: readonly WireStatement[]) => void,
    maxStatements: number,
    first?: Page,
  ): Promise<readonly WantedStatement[]> {
    let page = first ?? (await this.receive('statements'))
    let count = 0
    for (;;) {
      count += page.statements.length
      if (count > maxStatements || (page.more && page.statements.length === 0))
        throw new MosaikError(
          'ERR_PROTOCOL',
          `the peer sent more than ${maxStatements} catalog entries, or an empty page of entries that was not the last page`,
        )
      take(page.statements)
      if (!page.more) return page.wanted
      page = await this.receive('statements')
    }
  }
}

/** Returns the close reason to send the peer when an exchange has failed on this node. */
export function reasonFor(error: unknown): CloseReason {
  if (MosaikError.is(error, 'ERR_PROTOCOL')) return { ...CloseReasons.ProtocolViolation, detail: error.message }
  if (MosaikError.is(error, 'ERR_TIMEOUT')) return { ...CloseReasons.Timeout, detail: error.message }
  if (MosaikError.is(error, 'ERR_CLOCK_SKEW')) return { ...ClockSkew, detail: error.message }
  return CloseReasons.Cancelled
}

/** Turns the failure of an exchange into an error that names the peer and the cause. */
export function explain(error: unknown, what: string, peer: string): Error {
  const reason = MosaikError.is(error, 'ERR_CLOSED') ? (error.value as CloseReason | undefined) : undefined
  if (reason === undefined || typeof reason.code !== 'number') {
    return MosaikError.is(error, 'ERR_PROTOCOL')
      ? new MosaikError('ERR_PROTOCOL', `${what} ${peer} failed because of a protocol violation: ${error.message}`, { cause: error })
      : (error as Error)
  }
  const detail = reason.detail === undefined ? '' : ` (${reason.detail})`
  return new MosaikError(codeOf(reason), `${what} ${peer} failed: the link ended with ${reason.code} ${reason.name}${detail}`, {
    value: reason,
  })
}

function codeOf(reason: CloseReason): ErrorCode {
  switch (reason.code) {
    case CloseReasons.Timeout.code:
      return 'ERR_TIMEOUT'
    case CloseReasons.DifferentNetwork.code:
      return 'ERR_DIFFERENT_NETWORK'
    case CloseReasons.ProtocolViolation.code:
      return 'ERR_PROTOCOL'
    case ClockSkew.code:
      return 'ERR_CLOCK_SKEW'
    default:
      return 'ERR_UNREACHABLE'
  }
}
