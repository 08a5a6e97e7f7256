import { type Clock, MosaikError } from '@mosaik/core'
import { createFifo, ReaderPace } from '@mosaik/core/internal'
import { STREAMING_WINDOW } from '../../wire/protocol.ts'
import type { CallSink, OutgoingCall } from './call.ts'

/** Credit is returned once the application has read this share of the window. */
const CREDIT_SHARE = 1 / 4

/** The results of one streaming call, between their arrival and the application's loop. */
export class StreamedResults implements AsyncIterableIterator<unknown> {
  readonly #items = createFifo<{ readonly value: unknown; readonly bytes: number }>()
  readonly #signal: AbortSignal | undefined
  readonly #pace: ReaderPace
  #begin: ((sink: CallSink) => OutgoingCall | undefined) | undefined
  #call: OutgoingCall | undefined
  /** Number and size of the results for which the handler has not received credit yet. */
  #owedItems = 0
  #owedBytes = 0
  /** The part of those results that the application has read. */
  #readItems = 0
  #readBytes = 0
  /** How the call has ended. An error is removed once it has been thrown. */
  #end: { readonly error?: unknown } | undefined
  #arrival: PromiseWithResolvers<void> | undefined

  /** `begin` starts the call. It is called when the first result is requested. */
  constructor(begin: (sink: CallSink) => OutgoingCall | undefined, signal: AbortSignal | undefined, clock: Clock) {
    this.#pace = new ReaderPace(clock)
    this.#begin = begin
    this.#signal = signal
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  async next(): Promise<IteratorResult<unknown>> {
    this.#start()
    const pause = this.#pace.pause(this.#items.length > 0)
    if (pause !== undefined) await pause
    while (this.#items.length === 0 && this.#end === undefined) await (this.#arrival ??= Promise.withResolvers()).promise
    if (this.#items.length > 0 && this.#signal?.aborted === true) {
      void this.return()
      throw this.#signal.reason
    }
    const item = this.#items.shift()
    if (item !== undefined) {
      this.#onRead(item.bytes)
      return { done: false, value: item.value }
    }
    const end = this.#end ?? {}
    this.#end = {}
    if ('error' in end) throw end.error
    return { done: true, value: undefined }
  }

  async return(): Promise<IteratorResult<unknown>> {
    this.#begin = undefined
    this.#call?.leave()
    this.#items.clear()
    this.#end = {}
    this.#wake()
    return { done: true, value: undefined }
  }

  #start(): void {
    const begin = this.#begin
    this.#begin = undefined
    this.#call ??= begin?.({
      resolve: () => this.#finish({}),
      reject: (error) => this.#finish({ error }),
      item: (value, bytes) => this.#onItem(value, bytes),
    })
  }

  #onItem(value: unknown, bytes: number): void {
    if (this.#owedItems >= STREAMING_WINDOW.items || this.#owedBytes >= STREAMING_WINDOW.bytes)
      throw new MosaikError('ERR_PROTOCOL', 'received a result of a streaming call that had no credit left')
    this.#owedItems++
    this.#owedBytes += bytes
    this.#items.push({ value, bytes })
    this.#wake()
  }

  #onRead(bytes: number): void {
    this.#readItems++
    this.#readBytes += bytes
    if (this.#readItems < STREAMING_WINDOW.items * CREDIT_SHARE && this.#readBytes < STREAMING_WINDOW.bytes * CREDIT_SHARE) return
    this.#call?.credit(this.#readItems, this.#readBytes)
    this.#owedItems -= this.#readItems
    this.#owedBytes -= this.#readBytes
    this.#readItems = this.#readBytes = 0
  }

  #finish(end: { readonly error?: unknown }): void {
    this.#end ??= end
    this.#wake()
  }

  #wake(): void {
    this.#arrival?.resolve()
    this.#arrival = undefined
  }
}
