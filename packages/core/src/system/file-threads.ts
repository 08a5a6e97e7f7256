import fs from 'node:fs'
import { runInThisContext } from 'node:vm'
import type { Worker as Thread } from 'node:worker_threads'
import { withoutContext } from '../async/context.ts'

type Name = 'open' | 'close' | 'read' | 'write' | 'fdatasync' | 'fsync' | 'ftruncate' | 'fstat' | 'stat' | 'readFile' | 'unlink'

/** Calls the function of `node:fs` with this name. */
export type FileCall = <Result = void>(name: Name, ...args: unknown[]) => Promise<Result>

/**
 * Jest's fake timers replace this function in their copy of `process`, possibly before this module loads. A lost tick would block a
 * thread that all nodes share, so the function comes from the main context.
 */
const { nextTick } = (runInThisContext('globalThis.process') as typeof process | undefined) ?? process

/** As many as libuv has by default. A further thread starts only when all are busy. */
const MAX_THREADS = 4
/** Size of the memory through which a thread gets the bytes of small writes. */
const SHARED_BYTES = 1_024 * 1_024

/**
 * The threads' program. It is text, so that it needs no file and passes through any bundler unchanged. Messages
 * are JSON, which is cheaper than a structured clone. Bytes appear in them as a range of the shared memory, or as `[]` for
 * the next copy.
 */
const PROGRAM = `
const fs = process.getBuiltinModule('fs')
const { parentPort, workerData: shared } = process.getBuiltinModule('worker_threads')
parentPort.on('message', (message) => {
  const [json, ...copies] = typeof message === 'string' ? [message] : message
  const calls = JSON.parse(json)
  const valueOf = (each) => !Array.isArray(each) ? each : each.length > 0 ? new Uint8Array(shared, ...each) : new Uint8Array(copies.shift())
  const outcomes = []
  for (const [i, [name, args]] of calls.entries()) {
    try {
      const result = fs[name + 'Sync'](...args.map(valueOf))
      outcomes.push({ result: name === 'stat' ? { dev: String(result.dev), ino: String(result.ino), ctimeNs: String(result.ctimeNs) } : result })
    } catch (error) {
      outcomes.push({ error: { ...error, message: error.message } })
    }
    if (name !== 'stat' || i === calls.length - 1) parentPort.postMessage(JSON.stringify(outcomes.splice(0)))
  }
})
parentPort.postMessage('[]')`

type Outcome = { readonly result?: unknown; readonly error?: { readonly message: string } }

/** A thread that runs calls in order. It keeps the process alive only while it has some. */
class FileThread {
  readonly started: Promise<unknown>
  readonly pending: PromiseWithResolvers<unknown>[] = []
  readonly #worker: Thread
  #calls: [Name, unknown[]][] = []
  #copies: ArrayBuffer[] = []
  readonly #shared = new Uint8Array(new SharedArrayBuffer(SHARED_BYTES))
  /** Number of shared bytes that calls have taken since the thread was last idle. */
  #used = 0

  constructor(onEnded: () => void) {
    // Without the program's flags and environment, the thread preloads none of its modules.
    const options = { eval: true, execArgv: [], env: {}, trackUnmanagedFds: false, resourceLimits: { maxYoungGenerationSizeMb: 1 } }
    // An import would also load the module in nodes that have no disk.
    const { Worker } = process.getBuiltinModule('node:worker_threads')
    const worker = new Worker(PROGRAM, { ...options, workerData: this.#shared.buffer })
    this.#worker = worker
    this.started = new Promise((resolve, reject) => worker.once('message', resolve).once('exit', reject))
    worker.on('message', (json: string) => this.#settle(JSON.parse(json) as Outcome[]))
    let cause: unknown
    worker.on('error', (error) => (cause = error))
    worker.on('exit', () => {
      onEnded()
      const error = Object.assign(new Error('EIO: the thread that writes the log has ended', { cause }), { code: 'EIO' })
      for (const { reject } of this.pending.splice(0)) reject(error)
    })
  }

  /** Whether a call would wait for the disk. A `stat` that has not been sent yet shares a message with the next call. */
  get isBusy(): boolean {
    return this.pending.length > this.#calls.length || this.#calls.some(([name]) => name !== 'stat')
  }

  call(name: Name, args: unknown[]): Promise<unknown> {
    const outcome = Promise.withResolvers()
    if (this.pending.push(outcome) === 1) this.#worker.ref()
    const sent = args.map((each) => (each instanceof Uint8Array ? this.#copy(each) : each))
    if (this.#calls.push([name, sent]) === 1) nextTick(() => this.#send())
    return outcome.promise
  }

  #send(): void {
    const [json, copies] = [JSON.stringify(this.#calls.splice(0)), this.#copies.splice(0)]
    if (copies.length === 0) this.#worker.postMessage(json)
    else this.#worker.postMessage([json, ...copies], copies)
  }

  #copy(bytes: Uint8Array): number[] {
    const at = this.#used
    if (at + bytes.length > SHARED_BYTES) {
      this.#copies.push(new Uint8Array(bytes).buffer)
      return []
    }
    this.#shared.set(bytes, at)
    this.#used += bytes.length
    return [at, bytes.length]
  }

  #settle(outcomes: readonly Outcome[]): void {
    for (const { result, error } of outcomes) {
      if (error === undefined) this.pending.shift()?.resolve(result)
      else this.pending.shift()?.reject(Object.assign(new Error(error.message), error))
    }
    if (this.pending.length > 0) return
    this.#used = 0
    this.#worker.unref()
  }
}

let threads: FileThread[] = []
let starting: Promise<void> | undefined
/**
 * Deno's threads do not share file descriptors. Node's permission model does not apply in these threads, so they would write a
 * store that the main thread cannot open again.
 */
let canStart = process.versions['deno'] === undefined && process.permission === undefined

async function startThread(): Promise<void> {
  try {
    const thread: FileThread = new FileThread(() => (threads = threads.filter((each) => each !== thread)))
    await thread.started
    threads.push(thread)
  } catch {
    canStart = false // for example at a limit on threads
  }
}

/** Runs a call in libuv's thread pool. */
export const inPool: FileCall = <Result>(name: Name, ...args: unknown[]) =>
  new Promise<Result>((resolve, reject) => {
    const call = fs[name] as (...all: unknown[]) => void
    // Deno's `unlink` reports success with no argument at all.
    call(...args, (error: Error | null | undefined, result: Result) => (error ? reject(error) : resolve(result)))
  })

/**
 * Runs a call in a thread of Mosaik's own, so that it does not wait behind the application's hashes and lookups. It uses the
 * pool where no thread can start. Bytes are passed as copies, and `stat` may return only `dev`, `ino` and `ctimeNs`, as text.
 */
export const besidePool: FileCall = <Result>(name: Name, ...args: unknown[]): Promise<Result> => {
  const free = threads.find(({ isBusy }) => !isBusy)
  const isWorthThread = threads.length === 0 || name === 'write'
  if (free === undefined && isWorthThread && canStart && threads.length < MAX_THREADS)
    starting ??= withoutContext(startThread).finally(() => (starting = undefined))
  if (threads.length === 0) return starting?.then(() => besidePool<Result>(name, ...args)) ?? inPool(name, ...args)
  const thread = free ?? threads.reduce((least, each) => (each.pending.length < least.pending.length ? each : least))
  return thread.call(name, args) as Promise<Result>
}
