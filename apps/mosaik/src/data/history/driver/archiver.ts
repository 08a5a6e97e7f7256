/** Keeps a history current. The archiver is not a member of any group: it reads each group's log from one of its members. */
import { type GroupId, shortId, sleep } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import { type NetworkClient, refreshMembers } from '../../../connect.ts'
import type { Overview } from '../../../monitor/index.ts'
import { oneLine } from '../../../terminal/text.ts'
import { collectionTitle } from '../../backup/selection.ts'
import { retryEarlyTicket } from '../../collections/tickets.ts'
import { selectedIn } from '../logic/moments.ts'
import type { GroupRound, Round } from '../wire/rounds.ts'
import { readDescription } from './base-files.ts'
import { createDirectory, pathIn, type Place } from './files.ts'
import { findDamage } from './find-damage.ts'
import { type FindOptions, GroupFinder } from './find-groups.ts'
import { FIRST_COPY, FollowedGroup, type Following } from './followed-group.ts'
import { isRefusal } from './group-access.ts'
import { LogWriter, type StampedRound } from './log-files.ts'
import { OpenedCollections } from './opened-collections.ts'

/** Time from the start of one round to that of the next, and the shortest pause between them, ms. */
const ROUND = { ms: 1_000, pauseMs: 10 }
/** Times after a round's start until which it waits for the groups in memory, and for those on disk, ms. So a lost group delays no other for long. */
const WAIT_MS = { memory: 2_000, disk: 3_500 }
/** Time between two polls of the nodes' reports, ms. A new group in the catalog causes one at once. */
const REFRESH_MS = 10_000

export interface ArchiverOptions extends Place, FindOptions {
  /** How far back the history reaches, ms. */
  readonly keep: number
  /** Longest time between two bases of a group, ms. */
  readonly baseEvery: number
  readonly signal: AbortSignal
  /** Called when a group has begun to be saved, or is saved again. `isAfterGap` is true if the last rounds have not saved it. */
  readonly onSaved?: (title: string, isAfterGap: boolean) => void
  /** Called when a round is durable. */
  readonly onRound?: (round: Round) => void
}

/**
 * Runs until the signal aborts. Rejects with `ERR_STORAGE` if the directory cannot be written. At the start, it also rejects if
 * the members of a group refuse the key or the ticket, or run an earlier release.
 */
export async function runArchiver(client: NetworkClient, options: ArchiverOptions): Promise<void> {
  await createDirectory(options)
  await using held = new AsyncDisposableStack()
  held.adopt(await options.disk.lock(pathIn(options, 'lock')), (lock) => lock.unlock())
  await held.use(new Archiver(client, options)).run()
}

class Archiver implements AsyncDisposable {
  readonly #client: NetworkClient
  readonly #options: ArchiverOptions
  readonly #following: Following
  readonly #finder: GroupFinder
  readonly #writer: LogWriter
  readonly #opened: OpenedCollections
  readonly #ending = new AbortController()
  readonly #signal: AbortSignal
  readonly #groups = new Map<GroupId, FollowedGroup>()
  /** The last copy of a state in memory, and of one on disk. */
  readonly #lastCopies = new Map<boolean, Promise<unknown>>()
  /** The warning that was last logged for each group, or undefined while it is saved. */
  readonly #reported = new Map<GroupId, string | undefined>()
  /** The groups that have missed a round, for another reason than their first copy, since `onSaved` was last called for them. */
  readonly #interrupted = new Set<GroupId>()
  /** The groups that the catalog had before the last poll. */
  #announced = new Set<GroupId>()
  /** The groups of which only a key is known. See `GroupFinder.awaited`. */
  #awaited: readonly GroupRound[] = []
  /** The monotonic time of the next poll. It is infinite during one. */
  #refreshAt = 0
  /** Set while the files of an earlier archiver are checked. The rounds do not wait for that, because it can take minutes. */
  #checking: Promise<void> | undefined
  /** Resolves when the groups that it no longer follows have ended. */
  #disposals: Promise<void> = Promise.resolve()

  constructor(client: NetworkClient, options: ArchiverOptions) {
    const { disk, directory, only, exclude, keep, baseEvery } = options
    this.#client = client
    this.#options = options
    this.#signal = AbortSignal.any([options.signal, this.#ending.signal])
    this.#finder = new GroupFinder(client, { ...options, signal: this.#signal })
    this.#writer = new LogWriter(options)
    this.#opened = new OpenedCollections(client.network.discovery.endpoint, this.#signal)
    this.#following = {
      disk,
      directory,
      endpoint: client.network.discovery.endpoint,
      selection: { only, exclude },
      baseEvery: Math.min(baseEvery, keep),
      inTurn: (isOnDisk, copy) => {
        const result = Promise.allSettled([this.#lastCopies.get(isOnDisk)]).then(copy)
        this.#lastCopies.set(isOnDisk, result)
        return result
      },
      onDamage: (subject, problem) => client.logger.warn('the %s needs a new copy, because %s', collectionTitle(subject), oneLine(problem)),
      fail: (error) => this.#ending.abort(error),
    }
  }

  async run(): Promise<void> {
    const { clock } = this.#following.endpoint
    const { keep, signal } = this.#options
    try {
      const last = await this.#writer.resume()
      // A lower `--keep` must free space before anything is written.
      await this.#writer.prune(clock.now() - keep)
      await this.#start(last)
      for (;;) {
        const began = clock.monotonic()
        await this.#round()
        await sleep(clock, Math.max(ROUND.pauseMs, began + ROUND.ms - clock.monotonic()), { signal: this.#signal })
      }
    } catch (error) {
      if (!signal.aborted || MosaikError.is(error, 'ERR_STORAGE')) throw error
    }
    await this.#writer.seal()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ending.abort()
    await Promise.all(this.#groups.values().map((group) => group[Symbol.asyncDispose]()))
    await this.#disposals
    await this.#checking
    await this.#writer.close().catch(() => {}) // the error of the failed write says more
  }

  async #start(last: StampedRound | undefined): Promise<void> {
    const earlier = last?.groups ?? []
    for (const { subject, parts } of last === undefined ? [] : selectedIn(last, this.#options))
      if (parts.length > 0) this.#finder.remember(subject)
    const overview = await this.#refresh()
    for (const warning of await this.#finder.check(overview)) this.#client.logger.warn('%s', warning)
    this.#awaited = this.#finder.awaited(overview)
    // A group that was missing before must not keep the archiver from saving the others after a restart.
    const excused = new Set(
      earlier.filter(({ problem }) => problem !== undefined && problem !== FIRST_COPY).map(({ subject }) => subject.group),
    )
    const refusals = await Promise.all(this.#groups.entries().map(async ([id, group]) => (excused.has(id) ? [] : this.#refusalOf(group))))
    if (refusals.flat().length > 0) {
      const message = `the archiver has not started, because it cannot read every group (--exclude NAME skips one):${refusals.flat().join('')}`
      throw new MosaikError('ERR_NOT_ALLOWED', message)
    }
    if (last === undefined) return
    for (const each of earlier) await this.#groups.get(each.subject.group)?.resume(each, last.stamp)
    this.#checking = this.#checkResumed(last.stamp).finally(() => (this.#checking = undefined))
  }

  /** Reads the bases and the logs that it continues. */
  async #checkResumed(stamp: string): Promise<void> {
    const groups = [...this.#groups.values()]
    const bases = groups.flatMap((group) => group.bases)
    if (bases.length === 0) return
    const damage = await findDamage(this.#options, bases, stamp, this.#signal).catch(
      (error: unknown) => new Map(bases.map((base) => [base, `its files could not be checked: ${(error as Error).message}`])),
    )
    if (this.#signal.aborted) return
    for (const [base, problem] of damage) for (const group of groups) group.giveUp(base, problem)
  }

  /** Notices the files that someone has deleted meanwhile. It reads neither a log nor the bytes of a base. */
  async #checkPresent(): Promise<void> {
    const lostLogOf = await this.#writer.findLost()
    for (const group of this.#groups.values())
      for (const name of group.bases) {
        const base = await readDescription(this.#options, name)
        const log = lostLogOf(name)
        if ('problem' in base) group.giveUp(name, base.problem)
        else if (log !== undefined) group.giveUp(name, `the file ${log} is missing`)
      }
  }

  async #refusalOf(group: FollowedGroup): Promise<string[]> {
    try {
      await retryEarlyTicket(this.#client, this.#signal, () => group.probe(this.#signal))
      return []
    } catch (error) {
      this.#signal.throwIfAborted()
      return isRefusal(error) ? [`\n  ${collectionTitle(group.access.found.subject)}: ${(error as Error).message}`] : []
    }
  }

  /** Adds new groups and members. A group that has vanished stays, and counts as missing. */
  async #refresh(): Promise<Overview> {
    const { clock } = this.#following.endpoint
    const announced = this.#inCatalog()
    this.#refreshAt = Infinity
    try {
      const overview = await refreshMembers(this.#client, this.#signal, 'all')
      const found = this.#finder.find(overview)
      this.#signal.throwIfAborted()
      const ended = [...this.#groups].filter(([id, group]) => {
        const now = found.get(id)
        return now === undefined || !group.continues(now.subject)
      })
      for (const [id] of ended) {
        this.#groups.delete(id)
        this.#reported.delete(id)
      }
      for (const [id, each] of found)
        this.#groups.getOrInsertComputed(id, () => new FollowedGroup(each, this.#following)).access.update(each)
      // An ended group's copy may wait behind one that another node sends slowly. The rounds must not keep the old lists of open collections meanwhile.
      this.#disposals = Promise.all([this.#disposals, ...ended.map(([, group]) => group[Symbol.asyncDispose]())]).then(() => {})
      this.#announced = announced
      this.#awaited = this.#finder.awaited(overview)
      void this.#opened.refresh(Array.from(this.#groups.values(), ({ access }) => access))
      return overview
    } finally {
      this.#refreshAt = clock.monotonic() + REFRESH_MS
    }
  }

  #inCatalog(): Set<GroupId> {
    return new Set([...this.#client.network.discovery.catalog.value].flatMap(({ groups }) => [...groups]))
  }

  async #round(): Promise<void> {
    const { clock } = this.#following.endpoint
    const from = Math.floor(clock.now())
    const began = clock.monotonic()
    const unexamined = this.#findNewGroups()
    const awaited = this.#awaited
    const all = [...this.#groups.values()]
    const onDisk = all.filter((group) => group.isOnDisk)
    const inMemory = all.filter((group) => !group.isOnDisk)
    // The states on disk come last, as in `mosaik backup`, so that each saved job has its row.
    const read = [...(await this.#read(inMemory, began + WAIT_MS.memory)), ...(await this.#read(onDisk, began + WAIT_MS.disk))]
    this.#signal.throwIfAborted()
    const to = Math.ceil(Math.max(clock.now(), from + clock.monotonic() - began))
    const groups = [...read.map(({ entries: _, ...group }) => group), ...unexamined, ...awaited]
    const round = { from, to, groups, opened: this.#opened.latest }
    const { stamp, isFirst } = await this.#writer.append(
      round,
      read.flatMap(({ entries }) => entries),
    )
    if (isFirst) await this.#checkPresent()
    for (const group of all.filter((each) => this.#groups.get(each.access.found.subject.group) === each)) group.onWritten(stamp)
    for (const each of [...read, ...awaited]) this.#report(each)
    this.#options.onRound?.(round)
    if (isFirst) await this.#writer.prune(from - this.#options.keep)
  }

  async #read(groups: readonly FollowedGroup[], until: number): Promise<Awaited<ReturnType<FollowedGroup['read']>>[]> {
    const { clock } = this.#following.endpoint
    const late = Promise.withResolvers<false>()
    const cancel = clock.after(Math.max(0, until - clock.monotonic()), () => late.resolve(false))
    return Promise.all(groups.map((group) => group.read(late.promise))).finally(cancel)
  }

  /** Begins a poll if one is due. Until it has ended, a round must not pass for complete without a group that has just appeared. */
  #findNewGroups(): GroupRound[] {
    const { clock } = this.#following.endpoint
    const unknown = [...this.#inCatalog()].filter((id) => !this.#announced.has(id) && !this.#groups.has(id))
    if (this.#refreshAt !== Infinity && (unknown.length > 0 || clock.monotonic() >= this.#refreshAt))
      this.#refresh().catch((error: unknown) => this.#client.logger.debug('the nodes could not be polled: %o', error))
    if (this.#options.only.length > 0) return []
    return unknown.map((group) => ({ subject: { name: shortId(group), kind: 'group', group }, parts: [], problem: FIRST_COPY }))
  }

  #report({ subject, problem }: GroupRound): void {
    const title = collectionTitle(subject)
    const { copyFailure, damage } = this.#groups.get(subject.group) ?? {}
    const warning =
      problem === undefined ? copyFailure && `is saved, but its new copy has failed: ${copyFailure}` : `is not saved now: ${problem}`
    if (problem !== undefined && problem !== FIRST_COPY) this.#interrupted.add(subject.group)
    // A group is not called saved before its files have passed their check.
    if (problem === undefined && (this.#checking !== undefined || damage !== undefined)) return
    const isNews = !this.#reported.has(subject.group) || this.#reported.get(subject.group) !== warning
    this.#reported.set(subject.group, warning)
    // `onDamage` has warned of the damage already.
    if (!isNews || problem === FIRST_COPY || (damage !== undefined && problem === damage)) return
    if (warning === undefined) this.#options.onSaved?.(title, this.#interrupted.delete(subject.group))
    else this.#client.logger.warn('the %s %s', title, oneLine(warning))
  }
}
