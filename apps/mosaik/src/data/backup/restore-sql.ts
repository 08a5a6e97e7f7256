/** Restores SQLite files into the running groups of `openSql`. */
import { type GroupId, shortId } from '@mosaik/core'
import { groupKey, MosaikError } from '@mosaik/node'
import type { SqlClient } from '@mosaik/sqlite'
import { loadRestoring, type SqlRestore } from '@mosaik/sqlite/internal'
import { type NetworkClient, refreshMembers } from '../../connect.ts'
import { CONFLICT_STEPS } from '../../monitor/advice.ts'
import type { GroupState, Overview } from '../../monitor/index.ts'
import { quoted, sanitize } from '../../terminal/text.ts'
import { formatBytes } from '../../terminal/units.ts'
import { declare } from '../audit.ts'
import { openWithKey } from '../sql/open.ts'
import type { SavedFile } from './file.ts'
import { whyNoMember } from './groups.ts'
import { type CollectionFilter, collectionTitle, matches, passes, refreshGroups } from './selection.ts'

/** A member keeps the staged parts, and the file that it makes of them, beside its present database. */
const ROOM_PER_BYTE = 2
const PASS_KEY = 'pass --group-secret with the text that its members pass to groupKey()'
const WITH_SETUP = 'with --setup if they require tickets'
export const OWN_MACHINE_STEPS = 'stop all its members, and start them with a new key and restore: { from: path } in groups.join()'

/** A converted copy of a database. */
export interface PreparedDatabase {
  readonly path: string
  readonly bytes: number
  /** Undefined for a plain SQLite file. */
  readonly saved: SavedFile | undefined
  /** Whether the file is recognizably the state of a `sqliteMachine`. */
  readonly hasOwnMachine: boolean
  /** Whether the SQLite file has a checksum of its own, which has matched. */
  readonly isVerified: boolean
  /** The lineage of the group that has written the file. Undefined for the file of another program. */
  readonly lineage: string | undefined
}

export interface SqlRestoreOptions extends CollectionFilter {
  readonly groupSecrets: readonly string[]
  /** The ids of all groups of the file, selected or not. */
  readonly savedGroups: ReadonlySet<GroupId>
  readonly replace: boolean
  readonly signal: AbortSignal
  readonly onProgress: (title: string, done: number, total: number) => void
  readonly onReplaced: (group: GroupState, bytes: number) => void
}

interface RunningSql {
  readonly state: GroupState
  readonly sql: SqlClient
  /** The text of the key that fits the group. */
  readonly secret: string
}

interface SqlStep extends RunningSql {
  readonly file: PreparedDatabase
  readonly restore: SqlRestore
}

export function sqlTitle({ name, id }: GroupState): string {
  return collectionTitle({ name, kind: 'group', group: id })
}

export function assertHasKey(groupSecrets: readonly string[]): void {
  if (groupSecrets.length === 0)
    throw refused(`restoring SQLite needs the key of the running database; ${PASS_KEY}, or skip it with --exclude`)
}

/** The restore of all selected SQLite files. Disposing of it discards what was staged and has replaced nothing. */
export class SqlRestores implements AsyncDisposable {
  readonly #client: NetworkClient
  readonly #options: SqlRestoreOptions
  readonly #resources = new AsyncDisposableStack()
  readonly #steps: SqlStep[] = []

  constructor(client: NetworkClient, options: SqlRestoreOptions) {
    this.#client = client
    this.#options = options
  }

  /** Finds and checks the target of each file. Rejects with `ERR_NOT_ALLOWED`, and changes nothing. */
  async check(files: readonly PreparedDatabase[]): Promise<void> {
    if (files.length === 0) return
    const { replace, savedGroups, signal } = this.#options
    const { restoreInto } = await loadRestoring()
    this.#client.keyHolders.expect(this.#options)
    const overview = await refreshGroups(this.#client, signal, 'all')
    const running = await this.#findRunning(overview)
    for (const file of files) {
      const { state, sql, secret } =
        file.saved === undefined ? targetOfPlain(running, this.#options) : targetOf(file.saved, running, overview, savedGroups)
      const title = sqlTitle(state)
      if (this.#steps.some((step) => step.state === state))
        throw refused(`two databases of the file would go into the ${title}; choose one with --only`)
      if (file.saved === undefined && file.hasOwnMachine && this.#options.only.length === 0)
        throw refused(
          `the file was saved from a sqliteMachine, and not from openSql. To restore that group, ${OWN_MACHINE_STEPS}. To load the file into the ${title} instead, pass --only ${sanitize(state.name ?? state.id.slice(0, 10))}`,
        )
      if (file.saved === undefined) assertOwnOrChosen(file, state, overview, this.#options)
      assertServes(state)
      const restore = this.#resources.use(restoreInto(sql))
      const onBusy = (): void =>
        this.#client.logger.warn('the %s has the file of another restore; this one waits until that is gone', title)
      const hasTables = await restore.check({ signal, onBusy }).catch((error: Error) => {
        signal.throwIfAborted()
        throw refused(`the ${title} cannot be restored: ${error.message}`)
      })
      if (hasTables && !replace) throw refused(`the ${title} already has tables; pass --replace to replace its whole database`)
      this.#steps.push({ file, state, sql, secret, restore })
    }
    this.#checkRoom(await refreshMembers(this.#client, signal))
  }

  async prepare(signal: AbortSignal): Promise<void> {
    for (const step of this.#steps) {
      const { state, secret } = step
      await declare(this.#client, { group: state.id, key: groupKey(secret) }, 'restore', signal)
      await this.#stage(step, signal).catch((cause: Error) => {
        signal.throwIfAborted()
        throw new MosaikError(
          'ERR_INTERRUPTED',
          `nothing was changed, since the ${sqlTitle(state)} has not taken the file: ${cause.message}`,
          { cause },
        )
      })
    }
  }

  async #stage({ file, state, sql, restore }: SqlStep, signal: AbortSignal): Promise<void> {
    const { keepDroppedJobs } = await loadRestoring()
    await keepDroppedJobs(sql, file.path, { signal })
    const onProgress = (done: number): void => this.#options.onProgress(sqlTitle(state), done, file.bytes)
    await restore.stage(file.path, { signal, onProgress })
  }

  async replace(signal: AbortSignal): Promise<void> {
    for (const { file, state, restore } of this.#steps) {
      await restore.load({ replace: this.#options.replace, signal }).catch((cause: Error) => {
        if (cause === signal.reason) throw cause
        const outcome = MosaikError.is(cause, 'ERR_UNKNOWN')
          ? 'may have been replaced; repeat the restore with --replace'
          : 'was not changed'
        throw new MosaikError('ERR_INTERRUPTED', `the ${sqlTitle(state)} ${outcome}: ${cause.message}`, { cause })
      })
      this.#options.onReplaced(state, file.bytes)
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync()
  }

  /** Returns the groups of `openSql` that one of the keys fits. */
  async #findRunning({ groups }: Overview): Promise<RunningSql[]> {
    const running: RunningSql[] = []
    for (const state of groups.filter(({ kind }) => kind === 'group')) {
      for (const secret of this.#options.groupSecrets) {
        const sql = await openWithKey(this.#client, state, secret)
        if (sql === undefined) continue
        running.push({ state, secret, sql: this.#resources.use(sql) })
        break
      }
    }
    return running
  }

  #checkRoom({ nodes, groups }: Overview): void {
    for (const { name, report } of nodes) {
      for (const { groups: held, free } of report?.disks ?? []) {
        const needed = this.#steps.reduce((sum, { file, state }) => sum + (held.includes(state.id) ? ROOM_PER_BYTE * file.bytes : 0), 0)
        if (needed <= free) continue
        const lack = `${sanitize(name)} has ${formatBytes(free)} free, and needs ${formatBytes(needed)}, which is twice the database`
        throw new MosaikError('ERR_FULL', `nothing was changed, since ${lack}; enlarge its volume`)
      }
    }
    const members = groups.filter(({ id }) => this.#steps.some(({ state }) => state.id === id)).flatMap((group) => group.members)
    for (const { name } of members.filter(({ isDurable }) => isDurable === undefined))
      this.#client.logger.warn(
        'the member %s does not respond, so its free space was not checked; it gets the database when it returns',
        sanitize(name),
      )
  }
}

/** A saved database returns to its own group. If that has gone, as after a change of the key, it goes to the only other one of its name. */
function targetOf(saved: SavedFile, running: readonly RunningSql[], { groups }: Overview, savedGroups: ReadonlySet<GroupId>): RunningSql {
  const own = running.find(({ state }) => state.id === saved.group)
  if (own !== undefined) return own
  const id = shortId(saved.group)
  const title = `the ${collectionTitle(saved)} (${id}) of the file`
  const isRunning = groups.some((group) => group.id === saved.group && hasRunningMember(group))
  if (running.length === 0) {
    const called = saved.name === undefined ? '' : ` called ${quoted(saved.name)}`
    const start = isRunning ? '' : 'start the program first, and '
    throw refused(`no running database of openSql${called} has this key; for ${title}, ${start}${PASS_KEY}, ${WITH_SETUP}`)
  }
  if (isRunning)
    throw refused(
      `${title} is running, but its key is missing; ${PASS_KEY}, ${WITH_SETUP}, or skip it with --exclude ${id}. To load it into another database, write it to a file with --only ${id} --extract PATH, and restore that file with --only and the id of that database`,
    )
  const target = onlyOne(running.filter(({ state }) => state.name === saved.name && !savedGroups.has(state.id)))
  if (target !== undefined) return target
  throw refused(
    `${title} is not running, and no key opens a new database of its name; start the program first, and ${PASS_KEY}, or skip it with --exclude ${id}`,
  )
}

/** Clients may keep an old key for a while after its members have gone. */
function hasRunningMember({ holders, members }: GroupState): boolean {
  return holders.some(({ role }) => role === 'member') || members.some(({ isReachable }) => isReachable)
}

/** A plain SQLite file has no group id, so it goes to the database that the key and the filter select. */
function targetOfPlain(running: readonly RunningSql[], filter: CollectionFilter): RunningSql {
  const target = onlyOne(running.filter(({ state: { name, id } }) => passes({ name, kind: 'group', group: id }, filter)))
  if (target !== undefined) return target
  const selected = running.length > 0 ? ' that --only and --exclude select' : ''
  throw refused(
    `no running database of openSql${selected} has this key; start the program first, and ${PASS_KEY}, ${WITH_SETUP}. To restore a group with its own sqliteMachine, ${OWN_MACHINE_STEPS}`,
  )
}

/** Throws if a plain file is from another running group than `target`, unless `--only` chooses the target in its place. */
function assertOwnOrChosen(
  { lineage, hasOwnMachine }: PreparedDatabase,
  target: GroupState,
  { nodes }: Overview,
  { only }: CollectionFilter,
): void {
  if (lineage === undefined || hasOwnMachine) return
  const own = nodes.flatMap(({ report }) => report?.groups ?? []).find((group) => group.lineage === lineage)
  if (own === undefined || own.id === target.id) return
  const source = { name: own.name, kind: 'group', group: own.id }
  if (only.length > 0 && !only.some((word) => matches(source, word))) return
  throw refused(
    `the file is from the ${collectionTitle(source)} (${shortId(own.id)}), which is running, but its key is missing; ${PASS_KEY}. To replace the ${sqlTitle(target)} (${shortId(target.id)}) instead, pass --only ${shortId(target.id)}`,
  )
}

function onlyOne(fitting: readonly RunningSql[]): RunningSql | undefined {
  if (fitting.length > 1) throw refused(`the keys open ${fitting.length} running databases; pass only the key of the one to replace`)
  return fitting[0]
}

function assertServes(state: GroupState): void {
  const title = sqlTitle(state)
  if (state.conflict !== undefined) throw refused(`the ${title} is in conflict; first follow ${CONFLICT_STEPS}`)
  if (state.leader !== undefined && state.mayLose >= 0) return
  const why = state.members.length === 0 ? whyNoMember(state) : undefined
  throw refused(
    `the ${title} cannot be restored: ${why ?? `it has no majority of its voters; run "mosaik group ${state.id.slice(0, 10)}" for details`}`,
  )
}

function refused(why: string): MosaikError {
  return new MosaikError('ERR_NOT_ALLOWED', `nothing was changed, since ${why}`)
}
