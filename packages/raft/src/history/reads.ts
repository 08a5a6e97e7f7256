/** The archiver's side of `read-log` and `read-base`. The functions reject like `readGroupState`. */
import { type CloseReason, CloseReasons, createLink, type Endpoint, type GroupId, type Link, MosaikError, type PeerId } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { callerSecretOf, type GroupKey } from '../group-key.ts'
import { assertHoldsKey } from '../key-proof.ts'
import { errorOf } from '../steer.ts'
import {
  type BaseHead,
  decodeBaseHead,
  decodeLogStatus,
  encodeHistoryMessage,
  HISTORY_PIECE_BYTES,
  HISTORY_PROTOCOL,
  type LogQuestion,
  type LogStatus,
} from '../wire/history.ts'
import { encodeSteerRequest, steerProof } from '../wire/steering.ts'

/** Timeout for the next message of a base, ms. */
const SILENCE_MS = 30_000
/** Bytes that a member may send while the archiver is busy. */
const WINDOW_BYTES = 16 * 1024 * 1024

export interface HistorySource {
  readonly member: PeerId
  readonly group: GroupId
  readonly key: GroupKey
  /** Ends the read. */
  readonly signal: AbortSignal
}

export interface LogUpdate extends LogStatus {
  /** The entries that lead to this position. See `decodeEntries`. */
  readonly entries: Uint8Array
}

export interface LogReader extends Disposable {
  /** Resolves with the member's next update. The first one has only the position at which the entries begin. */
  next(): Promise<LogUpdate>
  /** Asks for an update with a `confirmation`. The member ends a link that asks for none within 30 s. */
  confirm(hasBase: boolean): void
}

export interface BaseReader extends Disposable {
  readonly head: BaseHead
  readonly bytes: AsyncIterable<Uint8Array>
}

export async function readLog(endpoint: Endpoint, source: HistorySource, question: LogQuestion): Promise<LogReader> {
  const request = await HistoryRequest.send(endpoint, source, 'read-log')
  request.link.send(encodeHistoryMessage(question))
  return {
    async next() {
      const status = decodeLogStatus(await request.receive())
      const pieces: Uint8Array[] = []
      while (pieces.length * HISTORY_PIECE_BYTES < status.bytes) pieces.push(await request.receive())
      return { ...status, entries: Buffer.concat(pieces) }
    },
    confirm: (hasBase) => void request.link.send(Uint8Array.of(Number(hasBase))),
    [Symbol.dispose]: () => request.close(),
  }
}

export async function readBase(endpoint: Endpoint, source: HistorySource): Promise<BaseReader> {
  const request = await HistoryRequest.send(endpoint, source, 'read-base')
  const silent = (): Error => new MosaikError('ERR_TIMEOUT', `${source.member} has sent nothing for ${SILENCE_MS} ms`)
  const receive = (): Promise<Uint8Array> => deadline(endpoint.clock, SILENCE_MS, () => request.receive(), silent)
  async function* bytes(): AsyncGenerator<Uint8Array> {
    for (let piece = await receive(); piece.length > 0; piece = await receive()) yield piece
  }
  try {
    return { head: decodeBaseHead(await receive()), bytes: bytes(), [Symbol.dispose]: () => request.close() }
  } catch (error) {
    request.close()
    throw error
  }
}

class HistoryRequest {
  readonly link: Link
  readonly #source: HistorySource
  readonly #endpoint: Endpoint
  #isProved = false

  static async send(endpoint: Endpoint, source: HistorySource, action: 'read-log' | 'read-base'): Promise<HistoryRequest> {
    const { member, group, key, signal } = source
    const stream = await endpoint.open(member, HISTORY_PROTOCOL, { signal }).catch((cause: unknown) => {
      if (((cause as Error).cause as Error | undefined)?.name !== 'UnsupportedProtocolError') throw cause
      throw new MosaikError('ERR_UNSUPPORTED', `${member} runs a release before 0.15; upgrade the replicas first`, { cause })
    })
    const link = createLink(stream, { clock: endpoint.clock, windowBytes: WINDOW_BYTES, firstMessageMs: 0 })
    const instruction = { group, action, to: undefined }
    const proof = steerProof(callerSecretOf(key), instruction, { networkId: endpoint.networkId, caller: endpoint.id, member })
    link.send(encodeSteerRequest({ ...instruction, proof }))
    return new HistoryRequest(endpoint, link, source)
  }

  private constructor(endpoint: Endpoint, link: Link, source: HistorySource) {
    this.#endpoint = endpoint
    this.link = link
    this.#source = source
  }

  /** Returns no message before the member has proved that it has the full key. */
  async receive(): Promise<Uint8Array> {
    const message = await this.#next()
    if (!this.#isProved) await assertHoldsKey(this.#endpoint, this.#source)
    this.#isProved = true
    return message
  }

  async #next(): Promise<Uint8Array> {
    const { member, signal } = this.#source
    try {
      return await this.link.receive({ signal })
    } catch (error) {
      signal.throwIfAborted()
      throw this.link.ended === undefined ? error : failureOf(member, this.link.ended)
    }
  }

  close(): void {
    this.link.abort(CloseReasons.Success)
  }
}

/** Like `errorOf`, but without the advice to ask again, since the archiver does that by itself. */
function failureOf(member: PeerId, reason: CloseReason): MosaikError {
  const error = errorOf(member, reason)
  switch (error.code) {
    case 'ERR_UNREACHABLE':
      return new MosaikError('ERR_UNREACHABLE', `the link to ${member} has ended (${reason.detail ?? reason.name})`)
    case 'ERR_NOT_FOUND':
      return new MosaikError('ERR_NOT_FOUND', `${member} is not in this group`)
    case 'ERR_BUSY':
      return new MosaikError('ERR_BUSY', `${member} is serving too many requests`)
    default:
      return error
  }
}
