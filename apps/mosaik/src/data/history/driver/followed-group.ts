/** Keeps one group's base and entries current. */
import type { Endpoint } from '@mosaik/core'
import { abortable } from '@mosaik/core/internal'
import { MosaikError } from '@mosaik/node'
import type { Candidate, CollectionFilter } from '../../backup/selection.ts'
import { isOutdated } from '../logic/new-base.ts'
import { baseName } from '../wire/names.ts'
import type { GroupRound } from '../wire/rounds.ts'
import { readDescription } from './base-files.ts'
import { completeBase, type CopiedBase, copyBase } from './copy-base.ts'
import type { Place } from './files.ts'
import { type FoundGroup, isKeyPublic } from './find-groups.ts'
import { GroupAccess, type Source } from './group-access.ts'
import { Track } from './track.ts'

/** After a copy, even a failed one, the next waits this many times as long as that has taken. So failures cannot keep a replica busy. */
const COPY_PAUSE = 4
export const FIRST_COPY = 'its first copy is under way'

/** What the groups of one archiver share. */
export interface Following extends Place {
  readonly endpoint: Endpoint
  readonly selection: CollectionFilter
  readonly baseEvery: number
  /** Runs a copy when no other one of its kind is running. So a large database holds up no small state in memory. */
  inTurn<T>(isOnDisk: boolean, copy: () => Promise<T>): Promise<T>
  /** Called when a file that the group needs is damaged or missing, so that it gets a new base. */
  onDamage(subject: Candidate, problem: string): void
  /** Stops the archiver. */
  fail(error: Error): void
}

export class FollowedGroup implements AsyncDisposable {
  readonly access: GroupAccess
  readonly #following: Following
  /** Oldest first. While a new base is copied, the old one continues. */
  #tracks: Track[] = []
  #copying: { readonly track: Track; readonly done: Promise<void> } | undefined
  /** The monotonic time before which no copy begins. */
  #copyAt = 0
  #copyFailure: string | undefined

  constructor(found: FoundGroup, following: Following) {
    this.access = new GroupAccess(found)
    this.#following = following
  }

  get hasBase(): boolean {
    return this.#tracks.some(({ base }) => base !== undefined)
  }

  get isOnDisk(): boolean {
    return this.#tracks[0]?.base?.isOnDisk ?? this.access.found.isOnDisk
  }

  /** Why the last copy has failed, until one succeeds. */
  get copyFailure(): string | undefined {
    return this.#copyFailure
  }

  /** The names of the bases that it builds on. */
  get bases(): string[] {
    return this.#tracks.filter(({ isUsable }) => isUsable).map(({ name }) => name)
  }

  /** Why its newest complete base cannot be used. */
  get damage(): string | undefined {
    return this.#tracks.findLast(({ base }) => base !== undefined)?.damage
  }

  /** Whether data that was read under this description belongs to the same history. Any node could have supplied it if the key was public. */
  continues(subject: Candidate): boolean {
    return isKeyPublic(subject) === isKeyPublic(this.access.found.subject)
  }

  /** Stops counting a base as saved. A new one then replaces it. */
  giveUp(base: string, problem: string): void {
    const track = this.#tracks.find(({ name, isUsable }) => name === base && isUsable)
    if (track === undefined) return
    track.damage = problem
    this.#following.onDamage(this.access.found.subject, problem)
  }

  /** Continues the bases of an earlier archiver's last round, if their files are there. */
  async resume({ subject, parts, problem }: GroupRound, stamp: string): Promise<void> {
    if (!this.continues(subject)) return
    for (const part of parts) {
      const base = await readDescription(this.#following, part.base)
      if ('problem' in base) {
        // A base that was still being copied has no description either.
        const wasComplete = !base.isAbsent || (part === parts[0] && problem === undefined)
        if (wasComplete) this.#following.onDamage(subject, base.problem)
        continue
      }
      const track = this.#newTrack(part.base)
      track.resume(base, part, stamp)
      this.#tracks.push(track)
    }
  }

  /** Rejects if no member lets the archiver read the group now. */
  async probe(signal: AbortSignal): Promise<void> {
    using track = this.#newTrack('')
    await abortable(track.open(), signal)
  }

  /** Returns the group's share of a round. It waits for the members until `late` resolves. */
  async read(late: Promise<false>): Promise<GroupRound & { readonly entries: readonly Uint8Array[] }> {
    const { subject, obstacle } = this.access.found
    const tracks = [...this.#tracks]
    const answers = await Promise.all(tracks.map((track) => Promise.race([obstacle === undefined && track.confirm(), late])))
    const taken = tracks.map((track, i) => track.take(answers[i] === true))
    const isSaved = tracks.some((track, i) => track.isUsable && answers[i] === true)
    return {
      subject,
      parts: taken.map(({ part }) => part),
      ...(!isSaved && { problem: obstacle?.message ?? this.#problem }),
      entries: taken.flatMap(({ entries }) => entries),
    }
  }

  /** Called when a round is durable. */
  onWritten(stamp: string): void {
    for (const track of this.#tracks) track.onWritten(stamp)
    this.#dropReplaced()
    if (!this.#needsBase()) return
    const track = this.#newTrack(baseName(stamp, this.access.found.subject.group))
    this.#copying = { track, done: this.#copy(track).finally(() => (this.#copying = undefined)) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const track of this.#tracks) track[Symbol.dispose]()
    this.#copying?.track[Symbol.dispose]()
    await this.#copying?.done
  }

  get #problem(): string {
    const current = this.#tracks.findLast(({ base }) => base !== undefined)
    if (current === undefined) return this.#copyFailure ?? FIRST_COPY
    if (current.damage !== undefined) return this.#copyFailure ?? current.damage
    return current.hasEnded ? (this.#copyFailure ?? current.problem) : current.problem
  }

  #newTrack(name: string): Track {
    return new Track(name, this.#following.endpoint, this.access)
  }

  /** An old track ends only once it has reached the new one, so that `--find` misses no write. */
  #dropReplaced(): void {
    const next = this.#tracks.at(-1)
    if (next?.base === undefined || next.taken.index < next.base.index) return
    const replaced = this.#tracks.slice(0, -1).filter((old) => old.hasEnded || old.taken.index >= next.start)
    for (const old of replaced) old[Symbol.dispose]()
    this.#tracks = this.#tracks.filter((each) => !replaced.includes(each))
  }

  #needsBase(): boolean {
    const { endpoint, baseEvery } = this.#following
    if (this.#copying !== undefined || endpoint.clock.monotonic() < this.#copyAt) return false
    const track = this.#tracks.at(-1)
    if (track?.base === undefined || !track.isUsable || track.hasEnded) return true
    return isOutdated(track.base, { total: track.taken.total, confirmation: track.confirmed.value }, endpoint.clock.now(), baseEvery)
  }

  async #copy(track: Track): Promise<void> {
    const following = this.#following
    try {
      const source = await track.open()
      if (this.access.found.isUnproved === true)
        throw new MosaikError('ERR_NOT_SERVED', 'no node that reports it has proved that it has the full key')
      this.#tracks.push(track)
      const copied = await following.inTurn(this.isOnDisk, () => this.#timedCopy(track, source))
      track.base = await completeBase(following, copied, this.access.found.subject.kind === 'database' ? following.selection : undefined)
      this.#copyFailure = undefined
    } catch (error) {
      track[Symbol.dispose]()
      this.#tracks = this.#tracks.filter((each) => each !== track)
      this.#copyFailure = (error as Error).message
      if (MosaikError.is(error, 'ERR_STORAGE')) following.fail(error)
    }
  }

  async #timedCopy(track: Track, source: Source): Promise<CopiedBase> {
    const { endpoint } = this.#following
    const began = endpoint.clock.monotonic()
    try {
      return await copyBase(endpoint, this.#following, track, source, this.access.found.subject)
    } catch (error) {
      this.access.demote(source.member)
      throw error
    } finally {
      const now = endpoint.clock.monotonic()
      this.#copyAt = now + COPY_PAUSE * (now - began)
    }
  }
}
