import type { Clock } from '@mosaik/core'
import type { PeerId } from '@mosaik/node'
import { type ChatMessage, KEPT_MESSAGES, type Messages } from './definitions.ts'
import { mayFail } from './presence.ts'

const IN_FLIGHT = 32
/** That many writes at once against `IN_FLIGHT` of each who writes: what 16 add without a pause is still taken away. */
const REMOVED_AT_A_TIME = 512

/** What this node says, and what it does for the history of all. */
export class MessageSender {
  readonly #messages: Messages
  readonly #author: { readonly from: PeerId; readonly name: string }
  readonly #clock: Clock
  readonly #incarnation: number
  readonly #inFlight = new Set<Promise<void>>()
  #said = 0

  /** @param life tells this run of the peer from its others */
  constructor(messages: Messages, author: { readonly from: PeerId; readonly name: string }, clock: Clock, incarnation: number) {
    this.#messages = messages
    this.#author = author
    this.#clock = clock
    this.#incarnation = incarnation
  }

  /** Says it after what was said before. Resolves at once, or when not too much is under way any more; `failed` hears why it has not arrived. */
  async say(text: string, failed: (error: Error) => void): Promise<void> {
    const id = `${this.#author.from}/${this.#incarnation}/${this.#said++}`
    const sending = this.#messages.pushBack({ id, ...this.#author, text, at: this.#clock.now() }).then(() => {}, failed)
    const tracked = sending.finally(() => this.#inFlight.delete(tracked))
    this.#inFlight.add(tracked)
    if (this.#inFlight.size >= IN_FLIGHT) await Promise.race(this.#inFlight)
  }

  /** Whether it was said here, in this life. */
  wasSaidHere({ id }: ChatMessage): boolean {
    return id.startsWith(`${this.#author.from}/${this.#incarnation}/`)
  }

  /** Resolves when nothing is under way. */
  async settled(): Promise<void> {
    await Promise.all(this.#inFlight)
  }

  /** Keeps the history bounded, however fast others write. Only one member does: who leads. */
  async trim(): Promise<void> {
    while (this.#messages.group.isLeader) {
      const excess = Math.min(this.#messages.length - KEPT_MESSAGES, REMOVED_AT_A_TIME)
      if (excess <= 0) return
      const removed = await Promise.all(Array.from({ length: excess }, () => mayFail(this.#messages.popFront())))
      if (removed.includes(false)) return
    }
  }
}
