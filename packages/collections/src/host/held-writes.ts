import { type Codec, decodeCanonical } from '@mosaik/core'
import { abortable, Alarm, check } from '@mosaik/core/internal'
import type { CallOptions } from '@mosaik/raft'
import type { CollectionCommand } from '../machine/types.ts'
import type { Execution } from './log.ts'
import type { LocalCopy } from './local-copy.ts'

/** Number and size of held writes at which all of them are sent. */
const MAX_WRITES = 32_768
const MAX_BYTES = 64 * 2 ** 20
const TIMEOUT = { default: '15s' } as const

/** Writes of one replica that wait before they are sent. They keep their order, and wait for at most half of their timeout. */
export class HeldWrites {
  readonly #replica: LocalCopy<unknown>
  readonly #alarm: Alarm
  readonly #until: () => number
  #sends: (() => void)[] = []
  #bytes = 0
  #isListening = false
  #deadline = Infinity

  /** `until` returns the monotonic time up to which the writes should wait. It is called again whenever the replica changes. */
  constructor(replica: LocalCopy<unknown>, until: () => number) {
    this.#replica = replica
    this.#until = until
    this.#alarm = new Alarm(replica.clock, replica.signal, () => this.#review())
    replica.signal.addEventListener('abort', () => this.release(), { once: true })
  }

  get isEmpty(): boolean {
    return this.#sends.length === 0
  }

  /** Like `LocalCopy.submit`, but sends the command only when the held writes are released. */
  add(command: CollectionCommand, options: CallOptions | undefined): Execution {
    const codec = this.#replica.machine.codecs?.command as Codec<CollectionCommand>
    const encoded = codec.encode(command) // the caller may change its objects after the call
    const send = (left: CallOptions): Execution => this.#replica.submit({ ...command, sent: decodeCanonical(encoded) as unknown[] }, left)
    return this.defer(options, send, encoded.length)
  }

  /** Calls `send` after the writes that are held now, with the rest of the timeout. */
  defer<R>(options: CallOptions | undefined, send: (options: CallOptions) => Promise<R>, bytes: number = 0): Promise<R> {
    const { clock } = this.#replica
    const timeout = check.duration('timeout', options?.timeout, TIMEOUT)
    const end = clock.monotonic() + timeout
    const execution = new Promise<R>((resolve) => {
      this.#sends.push(() => resolve(send({ ...options, timeout: Math.max(1, end - clock.monotonic()) })))
    })
    this.#replica.log.client?.hurry()
    this.#bytes += bytes
    this.#deadline = Math.min(this.#deadline, end - timeout / 2)
    this.#review()
    return abortable(execution, options?.signal)
  }

  release(): void {
    const sends = this.#sends
    this.#sends = []
    this.#bytes = 0
    this.#deadline = Infinity
    for (const send of sends) send()
  }

  #review(): void {
    if (this.isEmpty) return
    const until = Math.min(this.#deadline, this.#until())
    if (until <= this.#replica.clock.monotonic() || this.#sends.length >= MAX_WRITES || this.#bytes >= MAX_BYTES) this.release()
    else this.#alarm.ringBy(until)
    // Most collections never hold a write, and a database may wake many at once.
    if (!this.#isListening) this.#replica.listen(() => this.#review())
    this.#isListening = true
  }
}
