import { sleep } from '@mosaik/core'
import type { Network, PeerId } from '@mosaik/node'
import { type ChatMessage, definitionsOf, isMessage, KEPT_MESSAGES, listPeople, type Messages, type People } from './definitions.ts'
import { MessageSender } from './outbox.ts'
import { mayFail, PresencePruner, stayListed } from './presence.ts'

const LOOK_EVERY_MS = 500
const LEAVE_WITHIN_MS = 800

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
  const people = network.collections.writer(definitions.people)
  const messages = network.collections.writer(definitions.messages)
  const { clock } = network.discovery.endpoint
  const me = network.local.id
  const sender = new MessageSender(messages, { from: me, name }, clock, network.discovery.me.startedAt)
  const pruner = new PresencePruner(people, me, clock)
  const notifier = new RoomNotifier(people, messages, me, (message) => sender.wasSaidHere(message), notify)
  const left = new AbortController()
  const { signal } = left

  // Each periodic task runs in its own loop. That way, absent members are still removed from the member list while a
  // write to the chat history is stalled.
  const again = async (task: () => unknown): Promise<void> => {
    for (;;) {
      await sleep(clock, LOOK_EVERY_MS, { signal })
      await task()
    }
  }
  const begin = async (): Promise<void> => {
    await Promise.all([messages.when.online({ signal }), people.when.online({ signal })])
    while (!people.has(me)) await people.when.updated({ signal })
    notifier.begin()
  }
  const watch = async (changes: AsyncIterable<unknown>): Promise<void> => {
    for await (const _ of changes) notifier.look()
  }
  const work = [
    stayListed(people, me, name, clock, signal),
    watch(people.changes({ signal })),
    watch(messages.changes({ signal })),
    again(() => notifier.look()),
    again(() => pruner.look(signal)),
    again(() => sender.trim()),
    begin(),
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
    // If this write times out, the other members remove this node a little later.
    if (people.isOnline) await mayFail(people.remove(me, { timeout: LEAVE_WITHIN_MS }))
  }
  return {
    get people() {
      return listPeople(people)
    },
    say: (text) => sender.say(text, (error) => notify({ type: 'undelivered', text, error })),
    settled: () => sender.settled(),
    failed,
    leave: () => (leaving ??= goodbye()),
  }
}

/**
 * Turns changes of the room's two collections, `people` and `messages`, into room events. Each event is reported only
 * once, even if a merge or a reset replaces a collection's content.
 */
class RoomNotifier {
  readonly #people: People
  readonly #messages: Messages
  readonly #me: PeerId
  readonly #wasSaidHere: (message: ChatMessage) => boolean
  readonly #notify: (event: RoomEvent) => void
  readonly #seen = new SeenMessages(2 * KEPT_MESSAGES)
  #known: ReadonlyMap<PeerId, string> = new Map()
  #hasBegun = false

  constructor(
    people: People,
    messages: Messages,
    me: PeerId,
    wasSaidHere: (message: ChatMessage) => boolean,
    notify: (event: RoomEvent) => void,
  ) {
    this.#people = people
    this.#messages = messages
    this.#me = me
    this.#wasSaidHere = wasSaidHere
    this.#notify = notify
  }

  begin(): void {
    this.#notifyPeople()
    this.#notifyMessages()
    this.#hasBegun = true
    this.#notify({ type: 'ready' })
  }

  look(): void {
    if (!this.#hasBegun) return
    // Report changes of the member list only while the list is online and includes this node. While two lineages
    // (diverged Raft logs) are being merged, the list is temporarily wrong, and people would seem to leave and join
    // again.
    if (this.#people.isOnline && this.#people.has(this.#me)) this.#notifyPeople()
    this.#notifyMessages()
  }

  #notifyPeople(): void {
    const [before, now] = [this.#known, listPeople(this.#people)]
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
