import { withoutContext } from '@mosaik/core/internal'
import { POLL_MS, type Progress, type Writer } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'

/** Time without progress after which a waiter evicts the head, ms. It is counted in polls, so time without a leader is left out. */
export const IDLE_MS = 6_000
const EVICTING =
  'the SQL client %s has kept other writers waiting for %d ms without a statement, so it loses its turn; keep slow work out of transactions'

type Turn = 'ready' | 'lost' | 'late'

/** The writers of one client that wait in the queue. Only the first one polls, since the others come after it. */
export class Turns {
  readonly #calls: SqlCalls
  readonly #waiting = new Map<number, { readonly writer: Writer; end(turn: Turn | Error): void }>()
  #isPolling = false
  #idle = { head: '', polls: 0 }

  constructor(calls: SqlCalls) {
    this.#calls = calls
  }

  /** Resolves when it is the writer's turn, when it may have lost its place, or after `ms`. */
  wait(writer: Writer, ms: number): Promise<Turn> {
    return new Promise((resolve, reject) => {
      const end = (turn: Turn | Error): void => {
        cancel()
        this.#waiting.delete(writer[1])
        if (typeof turn === 'string') resolve(turn)
        else reject(turn)
      }
      const cancel = this.#calls.endpoint.clock.after(ms, () => end('late'))
      this.#waiting.set(writer[1], { writer, end })
      if (!this.#isPolling) withoutContext(() => this.#poll()).catch((error: Error) => this.endAll(error))
    })
  }

  endAll(turn: Turn | Error): void {
    for (const waiter of this.#waiting.values()) waiter.end(turn)
  }

  async #poll(): Promise<void> {
    this.#isPolling = true
    try {
      for (const [number, waiter] of this.#waiting) {
        while (this.#waiting.get(number) === waiter) {
          const turn = await this.#calls.ask(['wait', waiter.writer])
          if (this.#waiting.get(number) !== waiter) break
          if (turn === 'lost') this.endAll(turn)
          else if (turn.ready.includes(number)) for (const ready of turn.ready) this.#waiting.get(ready)?.end('ready')
          else this.#watch(turn.head)
        }
      }
    } finally {
      this.#isPolling = false
    }
  }

  #watch([writer, beats, worked]: Progress): void {
    const head = [...writer, worked].join()
    this.#idle = { head, polls: head === this.#idle.head ? this.#idle.polls + 1 : 0 }
    if (this.#idle.polls * POLL_MS === IDLE_MS) this.#calls.endpoint.logger.warn(EVICTING, writer[0], IDLE_MS)
    if (this.#idle.polls * POLL_MS >= IDLE_MS) this.#calls.tell(['evict', writer, beats])
  }
}
