import { startChild } from '../../child.ts'
import type { Child, Launcher } from '../../child.ts'
import type { KeeperOptions } from '../../roles/keeper.ts'
import { MEMBERS } from '../../roles/stores.ts'
import type { StoreName } from '../../roles/stores.ts'
import type { Running } from '../groups/contenders.ts'

const START_MS = 30_000
const FORMATION_MS = 120_000

/** Three processes, each with a node that is a member of the same stores. */
export class Keepers implements AsyncDisposable {
  readonly children: readonly Child[]
  readonly bootstrap: readonly string[]
  /** The leader of each store. */
  readonly #leaders: ReadonlyMap<StoreName, Child>

  private constructor(children: readonly Child[], bootstrap: readonly string[], leaders: ReadonlyMap<StoreName, Child>) {
    this.children = children
    this.bootstrap = bootstrap
    this.#leaders = leaders
  }

  /** Starts the processes, and resolves when every store has formed and has a leader. */
  static async start(row: string, stores: readonly StoreName[], launch: Launcher = startChild): Promise<Keepers> {
    const children: Child[] = []
    try {
      let bootstrap: readonly string[] = []
      for (let n = 0; n < MEMBERS; n += 1) {
        const options: KeeperOptions = { bootstrap, stores }
        const child = launch(row, 'keeper', { ...options })
        children.push(child)
        const { addresses } = await child.next<{ addresses: readonly string[] }>('listening', START_MS)
        if (n === 0) bootstrap = addresses
      }
      const leaders = new Map<StoreName, Child>()
      for (const child of children) {
        const { leading } = await child.next<{ leading: readonly StoreName[] }>('ready', FORMATION_MS)
        for (const store of leading) leaders.set(store, child)
      }
      return new Keepers(children, bootstrap, leaders)
    } catch (error) {
      await stopAll(children)
      throw error
    }
  }

  /** Directs later loads to `store`, and returns its leader as the caller. */
  drive(store: StoreName): Running {
    const leader = this.#leaders.get(store)
    if (leader === undefined) throw new Error(`the store ${store} has no leader`)
    leader.tell({ type: 'drive', store })
    return { leader, pids: this.children.map(({ pid }) => pid), [Symbol.asyncDispose]: () => this[Symbol.asyncDispose]() }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await stopAll(this.children)
  }
}

const stopAll = async (children: readonly Child[]): Promise<void> => void (await Promise.all(children.map((child) => child.stop())))
