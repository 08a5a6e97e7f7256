import { sleep } from '@mosaik/core'
import type { Network, PeerId } from '@mosaik/node'
import { type ChatMessage, definitionsOf, isMessage, KEPT_MESSAGES, type Messages } from './definitions.ts'
import { MessageSender } from './outbox.ts'
import { Presence } from './presence.ts'

const LOOK_EVERY_MS = 500

export type RoomEvent =
  | { readonly type: 'joined' | 'left'; readonly peer: PeerId; readonly name: string }
  /** A message. `isHistory` is true if it was sent before this node joined. */
  | { readonly type: 'message'; readonly message: ChatMessage; readonly isHistory: boolean }
  /** A message of this node that may not have been delivered. */
  | { readonly type: 'undelivered'; readonly text: string; readonly error: Error }
  /** Signals that joining is complete: all earlier messages have been reported, and this node is in the member list. */
  | { readonly type: 'ready' }

/** This node's membership in a chat room. */
export interface ChatRoom {
  /** Names of the current members by peer id, including this node. */
  readonly people: ReadonlyMap<PeerId, string>
  /** Sends a message after all earlier ones. Waits only while too many messages are pending. */
  say(text: string): Promise<void>
  /** Resolves when every sent message has been delivered or reported as undelivered. */
  settled(): Promise<void>
  /** Rejects if the room fails permanently. Never resolves. */
  readonly failed: Promise<never>
  /** Removes this node from the member list, within a second. Does not close the network. Idempotent. */
  leave(): Promise<void>
}

/** Enters a room without waiting, and calls `notify` for each event from then on. */
export function enterRoom(network: Network, room: string, name: string, notify: (event: RoomEvent) => void): ChatRoom {
  const definitions = definitionsOf(room)
  const presence = new Presence(network, definitions.present, name)
  const messages = network.collections.writer(definitions.messages)
  const { clock } = network.discovery.endpoint
  const me = network.local.id
  const sender = new MessageSender(messages, { from: me, name }, clock, network.discovery.me.startedAt)
  const notifier = new RoomNotifier(presence, messages, (message) => sender.wasSaidHere(message), notify)
  const left = new AbortController()
  const { signal } = left

  // Each periodic task runs in its own loop. That way, changes of the member list are still reported while a write to
  // the chat history is stalled.
  const again = async (task: () => unknown): Promise<void> => {
    for (;;) {
      await sleep(clock, LOOK_EVERY_MS, { signal })
      await task()
    }
  }
  const watchMessages = async (): Promise<void> => {
    for await (const _ of messages.changes({ signal })) notifier.look()
  }
  const work = [
    presence.run(() => notifier.look(), signal),
    watchMessages(),
    messages.when.online({ signal }).then(() => notifier.look()),
    again(() => notifier.look()),
    again(() => sender.trim()),
  ]
  const failed = new Promise<never>((_, reject) => {
    for (const task of work) {
      task.catch((error: unknown) => {
        if (!signal.aborted) reject(error as Error)
      })
    }
  })
  failed.catch(() => {}) // avoids an unhandled rejection; callers that await `failed` still get the error

  let leaving: Promise<void> | undefined
  const goodbye = async (): Promise<void> => {
    left.abort()
    await presence.leave()
  }
  return {
    get people() {
      return presence.people
    },
    say: (text) => sender.say(text, (error) => notify({ type: 'undelivered', text, error })),
    settled: () => sender.settled(),
    failed,
    leave: () => (leaving ??= goodbye()),
  }
}

/**
 * Turns changes of the room's member list and messages into room events. Each event is reported only
 * once, even if a merge or a reset replaces a collection's content.
 */
class RoomNotifier {
  readonly #presence: Presence
  readonly #messages: Messages
  readonly #wasSaidHere: (message: ChatMessage) => boolean
  readonly #notify: (event: RoomEvent) => void
  readonly #seen = new SeenMessages(2 * KEPT_MESSAGES)
  #known: ReadonlyMap<PeerId, string> = new Map()
  #hasBegun = false

  constructor(presence: Presence, messages: Messages, wasSaidHere: (message: ChatMessage) => boolean, notify: (event: RoomEvent) => void) {
    this.#presence = presence
    this.#messages = messages
    this.#wasSaidHere = wasSaidHere
    this.#notify = notify
  }

  look(): void {
    const isReliable = this.#presence.isReliable()
    if (!this.#hasBegun && !(isReliable && this.#messages.isOnline)) return
    if (isReliable) this.#notifyPeople()
    this.#notifyMessages()
    if (this.#hasBegun) return
    this.#hasBegun = true
    this.#notify({ type: 'ready' })
  }

  #notifyPeople(): void {
    const [before, now] = [this.#known, this.#presence.people]
    this.#known = now
    for (const [peer, name] of before) if (now.get(peer) !== name) this.#notify({ type: 'left', peer, name })
    for (const [peer, name] of now) if (before.get(peer) !== name) this.#notify({ type: 'joined', peer, name })
  }

  #notifyMessages(): void {
    for (const message of this.#seen.fresh(this.#messages)) {
      this.#notify({ type: 'message', message, isHistory: !this.#hasBegun && !this.#wasSaidHere(message) })
    }
  }
}

/**
 * Picks out the new messages each time the chat history is read. To do so, it remembers the ids of all messages that
 * are still in the history. It also keeps the ids of earlier messages, as long as the total does not exceed `limit`.
 */
export class SeenMessages {
  readonly #ids = new Set<string>()
  readonly #limit: number

  constructor(limit: number) {
    this.#limit = limit
  }

  fresh(history: Iterable<ChatMessage>): readonly ChatMessage[] {
    const fresh: ChatMessage[] = []
    let shown = 0
    for (const message of history) {
      if (!isMessage(message)) continue
      shown++
      // Delete and re-add the id to move it to the end of `#ids`. The loop below trims `#ids` from the front, so it
      // never removes the id of a message that is still in the chat history.
      const isNew = !this.#ids.delete(message.id)
      this.#ids.add(message.id)
      if (isNew) fresh.push(message)
    }
    const kept = Math.max(this.#limit, shown)
    for (const id of this.#ids) {
      if (this.#ids.size <= kept) break
      this.#ids.delete(id)
    }
    return fresh
  }
}
