import type { PeerId } from '@mosaik/core'
import { sample } from '../../logic/schedule.ts'
import type { DiscoveryContext } from '../context.ts'

/** Pause between two rounds of dials, in ms. */
const ROUND_MS = 1000
/** Number of members that dial in each round, on average. One is enough to tell a restarted node of the whole network. */
const DIALLING_MEMBERS = 4
/** Maximum number of addresses and names that one round dials. */
const MAX_PER_ROUND = 8

export interface BootstrapRedialerHooks {
  /** Returns the bootstrap addresses and names that may lead to the service. */
  targets(): readonly string[]
  /** Whether a target leads to a peer for which `isPresent` is true. */
  leadsTo(target: string, isPresent: (peer: PeerId) => boolean): boolean
  isMissing(peer: PeerId): boolean
  dial(target: string): void
}

/**
 * Dials the bootstrap addresses of a group's member every second, while none of them answers. A bootstrap node that has restarted
 * knows nobody. It must learn of the running members before a new member, which has only that node to ask, starts the group empty.
 */
export class BootstrapRedialer {
  readonly #node: DiscoveryContext
  readonly #hooks: BootstrapRedialerHooks
  /** The peers whose connection has broken, until they connect again or count as missing, which takes several seconds. */
  readonly #broken = new Set<PeerId>()
  #cancelRound: (() => void) | undefined

  constructor(node: DiscoveryContext, hooks: BootstrapRedialerHooks) {
    this.#node = node
    this.#hooks = hooks
  }

  start(): void {
    const { endpoint, config, scope } = this.#node
    if (config.bootstrap.length === 0) return
    scope.add(() => this.#cancelRound?.())
    const stop = endpoint.onBroken?.((peer) => {
      this.#broken.add(peer)
      this.wake()
    })
    if (stop !== undefined) scope.add(stop)
  }

  hasBrokenConnection(peer: PeerId): boolean {
    return this.#broken.has(peer)
  }

  /** Schedules a round. Call it whenever a bootstrap node may have been lost. */
  wake(): void {
    const { endpoint, config, scope } = this.#node
    if (config.bootstrap.length === 0 || scope.signal.aborted) return
    this.#cancelRound ??= endpoint.clock.after(ROUND_MS, () => {
      this.#cancelRound = undefined
      this.#round()
    })
  }

  #round(): void {
    const { endpoint } = this.#node
    const hooks = this.#hooks
    const connected = endpoint.connections.value
    for (const peer of this.#broken) if (connected.has(peer) || hooks.isMissing(peer)) this.#broken.delete(peer)
    const isPresent = (peer: PeerId): boolean => connected.has(peer) || !(hooks.isMissing(peer) || this.#broken.has(peer))
    const targets = hooks.targets()
    if (targets.length === 0 || targets.some((target) => hooks.leadsTo(target, isPresent))) return
    this.wake()
    if (!this.#hasTurn()) return
    for (const target of targets.length > MAX_PER_ROUND ? sample(targets, MAX_PER_ROUND, endpoint.prng) : targets) hooks.dial(target)
  }

  /** Only members dial, and in a large network each does so less often. */
  #hasTurn(): boolean {
    const { endpoint, state } = this.#node
    if (state.own.entry.groups.size === 0) return false
    let members = 0
    for (const { entry } of state.store.held())
      if (entry !== undefined && entry.unreachableSince === undefined && entry.groups.size > 0) members++
    return members <= DIALLING_MEMBERS || endpoint.prng.float() < DIALLING_MEMBERS / members
  }
}
