import { startChild } from '../../child.ts'
import type { Child, Launcher } from '../../child.ts'
import type { GroupOptions } from '../../roles/group.ts'

const MEMBERS = 3
/** Timeout from the spawn of a process to its first message. */
const START_MS = 30_000
const FORMATION_MS = 120_000

/** Members of a group, each a process. */
export class Members implements AsyncDisposable {
  readonly children: Child[] = []
  readonly #row: string
  readonly #launcherOf: (n: number) => Launcher
  #bootstrap: readonly string[] = []

  /** `launcherOf` returns the launcher of a member, by its number from 0. */
  constructor(row: string, launcherOf: (n: number) => Launcher = () => startChild) {
    this.#launcherOf = launcherOf
    this.#row = row
  }

  get pids(): readonly number[] {
    return this.children.map(({ pid }) => pid)
  }

  /** Starts another member. Unless `options.bootstrap` is given, it bootstraps from the first member. */
  start(options: Partial<GroupOptions>): Child {
    const child = this.#launcherOf(this.children.length)(this.#row, 'group', { bootstrap: this.#bootstrap, ...options })
    this.children.push(child)
    return child
  }

  /** Starts another member, and resolves when it listens. It sends `ready` later, once its group has formed. */
  async add(options: Partial<GroupOptions>): Promise<Child> {
    const child = this.start(options)
    const { addresses } = await child.next<{ addresses: readonly string[] }>('listening', START_MS)
    if (this.#bootstrap.length === 0) this.#bootstrap = addresses
    return child
  }

  /** Waits until all members are ready, and returns the leader and one follower. */
  async roles(): Promise<{ readonly leader: Child; readonly follower: Child }> {
    const ready = await Promise.all(this.children.map((child) => child.next<{ leads: boolean }>('ready', FORMATION_MS)))
    const leader = this.children[ready.findIndex(({ leads }) => leads)]
    const follower = this.children[ready.findIndex(({ leads }) => !leads)]
    if (leader === undefined || follower === undefined) throw new Error(`${this.#row}: no leader among ${this.children.length} members`)
    return { leader, follower }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.children.map((child) => child.stop()))
  }
}

/** Starts three members. `options` returns the options of each member, by its number. */
export async function startMembers(
  row: string,
  options: (n: number) => Partial<GroupOptions> = () => ({}),
  launcherOf?: (n: number) => Launcher,
): Promise<Members> {
  const members = new Members(row, launcherOf)
  try {
    for (let n = 0; n < MEMBERS; n += 1) await members.add(options(n))
    return members
  } catch (error) {
    await members[Symbol.asyncDispose]()
    throw error
  }
}
