/** Finds a member and a key with which a group can be read. */
import { MosaikError, type PeerId } from '@mosaik/node'
import type { GroupKey } from '@mosaik/raft'
import type { HistorySource } from '@mosaik/raft/internal'
import { isWrongKey, withTicketAdvice } from '../../collections/tickets.ts'
import type { FoundGroup } from './find-groups.ts'

export type Source = Omit<HistorySource, 'signal'>

/** Whether only an operator can end a failure: the key or a ticket is wrong, or the replicas are too old. */
export function isRefusal(error: unknown): boolean {
  return MosaikError.is(error, 'ERR_NOT_ALLOWED') || MosaikError.is(error, 'ERR_UNSUPPORTED')
}

export class GroupAccess {
  found: FoundGroup
  /** The key that has worked. */
  #key: GroupKey | undefined
  /** The members that have failed, the latest one last. */
  readonly #failed = new Set<PeerId>()

  constructor(found: FoundGroup) {
    this.found = found
  }

  /** Keeps the known members while none reports the group, since they may only have missed a poll. */
  update(found: FoundGroup): void {
    this.found = found.members.length > 0 ? found : { ...found, members: this.found.members }
    for (const member of this.#failed) if (!this.found.members.includes(member)) this.#failed.delete(member)
  }

  /** Makes a member the last choice. */
  demote(member: PeerId): void {
    this.#failed.delete(member)
    this.#failed.add(member)
  }

  /** Calls `read` for one member after another, and returns its first result that is not undefined. If all calls fail, it rejects. */
  async fromMember<T>(signal: AbortSignal, read: (source: Source) => Promise<T | undefined>): Promise<T | undefined> {
    const { members, obstacle } = this.found
    if (obstacle !== undefined) throw obstacle
    const errors: Error[] = []
    for (const member of [...members.filter((each) => !this.#failed.has(each)), ...this.#failed]) {
      try {
        const result = await this.withKey(member, read)
        if (result !== undefined) return result
      } catch (error) {
        signal.throwIfAborted()
        errors.push(withTicketAdvice(error) as Error)
        this.demote(member)
      }
    }
    if (errors.length < members.length) return undefined
    throw errors.find((each) => !isRefusal(each)) ?? errors[0] ?? new MosaikError('ERR_UNREACHABLE', 'no member reports it')
  }

  /** Calls `read` with each key that may fit, until the member accepts one. */
  async withKey<T>(member: PeerId, read: (source: Source) => Promise<T>): Promise<T> {
    const { subject, keys } = this.found
    for (const key of this.#key === undefined ? keys : [this.#key]) {
      try {
        const result = await read({ member, group: subject.group, key })
        this.#key = key
        return result
      } catch (error) {
        if (!isWrongKey(error)) throw error
      }
    }
    const which = keys.length === 0 ? 'a' : 'another'
    const advice =
      subject.kind === 'group'
        ? 'key; pass --group-secret with the text that its members pass to groupKey()'
        : 'secret; pass it in MOSAIK_CLI_COLLECTION_SECRET or with --collection-secret'
    throw new MosaikError('ERR_NOT_ALLOWED', `it has ${which} ${advice}`, { value: 'InvalidProof' })
  }
}
