import { CloseReasons, createWatch, type PeerId, sleep, type Watch, type WatchSource } from '@mosaik/core'
import { abortable } from '@mosaik/core/internal'
import type { LinkTarget } from '../link/replica-link.ts'
import type { Member } from '../types.ts'
import { LocalCallee, RemoteCallee } from './callees.ts'
import type { Callee, ProcedureHandler } from './types.ts'

/** The pause between two searches for a callee, ms. It doubles up to `none` while there is none, and up to `other` while it is not the leader. */
const SEARCH_PAUSE_MS = { min: 50, none: 500, other: 10_000 }

export interface RouteInit {
  readonly target: LinkTarget
  readonly view: { readonly leader: WatchSource<PeerId | undefined>; readonly members: Watch<readonly Member[]> }
  readonly name: string
  readonly start: (ended: AbortSignal) => ProcedureHandler
  /** Returns the member that this node can reach for certain: itself, or a client's replica. */
  readonly nearest: () => PeerId | undefined
}

/**
 * Chooses the callee of one procedure. That is the leader, or else the first member in an order that all callers share. A caller
 * that cannot reach such a member takes its nearest one. A client runs the procedure itself if no member has it.
 */
export class ProcedureRoute {
  readonly #callee = createWatch<Callee | undefined>(undefined)
  readonly #init: RouteInit
  readonly #me: PeerId
  #searching: AbortController | undefined

  constructor(init: RouteInit) {
    const { leader } = init.view
    this.#init = init
    this.#me = init.target.peers.endpoint.id
    leader.listen(() => {
      if (leader.value === undefined && init.nearest() === this.#me) this.#use(undefined)
      this.#searchAgain()
    })
    leader
      .until(() => false)
      .catch((error: unknown) => {
        this.#searching?.abort()
        this.#use(undefined)
        this.#callee.close(error as Error)
      })
    this.#searchAgain()
  }

  get callee(): Watch<Callee | undefined> {
    return this.#callee
  }

  #searchAgain(silent?: PeerId): void {
    this.#searching?.abort()
    this.#searching = new AbortController()
    this.#search(silent, this.#searching.signal).catch(() => {}) // a later search has replaced it
  }

  async #search(silent: PeerId | undefined, signal: AbortSignal): Promise<void> {
    const { view, target } = this.#init
    const leader = view.leader.value
    if (leader === undefined) return
    await this.#choose(leader, silent, signal)
    for (let pause = SEARCH_PAUSE_MS.min; this.#callee.value?.peerId !== leader; pause *= 2) {
      await sleep(target.peers.clock, Math.min(pause, SEARCH_PAUSE_MS[this.#callee.value === undefined ? 'none' : 'other']), { signal })
      await this.#choose(leader, undefined, signal)
    }
  }

  async #choose(leader: PeerId, silent: PeerId | undefined, signal: AbortSignal): Promise<void> {
    const { view, nearest } = this.#init
    const { voter = [], others = [] } = Object.groupBy(view.members.value, ({ standing }) => (standing === 'voter' ? standing : 'others'))
    const near = nearest() ?? leader
    const left = [leader, ...[voter, others].flatMap((members) => members.map(({ peerId }) => peerId).sort()), near]
    const answers = new Map<PeerId, boolean | undefined>()
    for (let peerId; (peerId = left.shift()) !== undefined;) {
      if (answers.has(peerId)) continue
      const hasProcedure = peerId === silent ? undefined : await this.#try(peerId, signal)
      if (hasProcedure === true) return
      if (hasProcedure === undefined) left.unshift(near)
      answers.set(peerId, hasProcedure)
    }
    if (answers.get(near) === false) await this.#try(this.#me, signal)
  }

  /** Makes a node the callee if it has the procedure. Resolves like `RemoteCallee.hasProcedure`. */
  async #try(peerId: PeerId, signal: AbortSignal): Promise<boolean | undefined> {
    const { target, name, start, nearest } = this.#init
    signal.throwIfAborted()
    if (peerId === this.#me && this.#callee.value?.peerId !== peerId) this.#use(new LocalCallee(peerId, start))
    if (peerId === this.#callee.value?.peerId) return true
    const entry = target.peers.entryOf(peerId)
    if (entry === undefined) return undefined
    const callee = new RemoteCallee(target, entry, name, () => nearest() === peerId)
    const hasProcedure = await abortable(callee.hasProcedure, signal).catch(() => undefined)
    if (hasProcedure === true && !signal.aborted) this.#use(callee)
    else callee.end()
    void callee.ended.then(({ code }) => {
      if (this.#callee.value !== callee) return
      this.#use(undefined)
      this.#searchAgain(code === CloseReasons.Timeout.code ? peerId : undefined)
    })
    return hasProcedure
  }

  #use(callee: Callee | undefined): void {
    const former = this.#callee.value
    this.#callee.set(callee)
    former?.end()
  }
}
