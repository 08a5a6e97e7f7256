/** Asks the members of each database which collections they have open. The log does not show one that nobody has written. */
import { isDeepStrictEqual } from 'node:util'
import { askOpened } from '@mosaik/collections/internal'
import type { Endpoint, GroupId } from '@mosaik/core'
import { deadline } from '@mosaik/core/internal'
import { MosaikError, type PeerId } from '@mosaik/node'
import { mergeOpened, type Opened, OPENED_MS } from '../../collections/copy.ts'
import type { OpenedByDatabase } from '../wire/rounds.ts'
import type { GroupAccess } from './group-access.ts'

export class OpenedCollections {
  readonly #endpoint: Endpoint
  readonly #signal: AbortSignal
  /** A group gets a new `GroupAccess` when it turns out to have a secret. Its earlier list, which any node could have sent, then ends. */
  readonly #lists = new WeakMap<GroupAccess, readonly Opened[]>()
  #databases: readonly GroupAccess[] = []
  #latest: OpenedByDatabase = {}
  #isAsking = false

  constructor(endpoint: Endpoint, signal: AbortSignal) {
    this.#endpoint = endpoint
    this.#signal = signal
  }

  /** It stays the same object until a list changes. */
  get latest(): OpenedByDatabase {
    return this.#latest
  }

  /** Asks about one database after the other, unless an earlier call still does. It never rejects. */
  async refresh(groups: readonly GroupAccess[]): Promise<void> {
    this.#databases = groups.filter(({ found }) => found.subject.kind === 'database')
    this.#publish()
    if (this.#isAsking) return
    this.#isAsking = true
    for (const access of this.#databases) {
      const { members } = access.found
      const answers = await Promise.allSettled(members.map((member) => this.#ask(access, member)))
      const received = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []))
      // A member that has not answered may still have the collections of the last list open.
      const earlier = received.length < members.length ? (this.#lists.get(access) ?? []) : []
      const merged = mergeOpened([earlier, ...received]).sort((a, b) => (a.id < b.id ? -1 : 1))
      this.#lists.set(access, merged)
    }
    this.#publish()
    this.#isAsking = false
  }

  #publish(): void {
    const lists: Record<GroupId, readonly Opened[]> = {}
    for (const access of this.#databases) {
      const list = this.#lists.get(access)
      if (list !== undefined) lists[access.found.subject.group] = list
    }
    if (!isDeepStrictEqual(lists, this.#latest)) this.#latest = lists
  }

  #ask(access: GroupAccess, member: PeerId): Promise<readonly Opened[]> {
    const ask = (signal: AbortSignal): Promise<readonly Opened[]> =>
      access.withKey(member, (source) => askOpened(this.#endpoint, { ...source, stale: true, signal }))
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `${member} has not listed its open collections`)
    return deadline(this.#endpoint.clock, OPENED_MS, ask, late, { signal: this.#signal })
  }
}
