import { sleep } from '@mosaik/core'
import type { Network, PeerId } from '@mosaik/node'
import { type ChatMessage, definitionsOf, isMessage, KEPT_MESSAGES, listPeople, type Messages, type People } from './definitions.ts'
import { MessageSender } from './outbox.ts'
import { mayFail, PresencePruner, stayListed } from './presence.ts'

const LOOK_EVERY_MS = 500
const LEAVE_WITHIN_MS = 800

export type RoomEvent =
  | { readonly type: 'joined' | 'left'; readonly peer: PeerId; readonly name: string }
  /** `isHistory`: it was there before this node came. */
  | { readonly type: 'message'; readonly message: ChatMessage; readonly isHistory: boolean }
  /** Its text may not have arrived. */
  | { readonly type: 'undelivered'; readonly text: string; readonly error: Error }
  /** The history has been told, and this node is on the list. */
  | { readonly type: 'ready' }

/** A place in a room. */
export interface ChatRoom {
  /** Who is there now, this node too: name by peer. */
  readonly people: ReadonlyMap<PeerId, string>
  /** Says it after what was said before; waits only while too much is under way. */
  say(text: string): Promise<void>
  /** Resolves when all that was said has arrived, or has been told of as undelivered. */
  settled(): Promise<void>
  /** Rejects when it cannot go on; never resolves. */
  readonly failed: Promise<never>
  /** Takes this node off the list, within a second; the network is not closed. Idempotent. */
  leave(): Promise<void>
}

/** Enters at once; `tell` hears what happens from then on. */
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

  // Each by itself: what waits for the group of the messages must not keep this node from taking the gone off the list.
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
  failed.catch(() => {}) // whoever waits for it hears of it

  let leaving: Promise<void> | undefined
  const goodbye = async (): Promise<void> => {
    left.abort()
    // Who cannot say it in time is missed by the others a little later.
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

/** Tells each thing that happens once, whatever the collections go through. */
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
    // What is read while a history is left for another is neither of them.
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

/** Tells which messages are new, however often it is shown the same history. Remembers that, and the last `limit` messages in any case. */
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
      // Put back as the newest, so that nothing is forgotten that is shown again the next time.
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
