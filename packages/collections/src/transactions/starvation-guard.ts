import type { CallOptions } from '@mosaik/raft'
import { findKeyText } from '../logic/keys/key-text.ts'
import type { Contender } from '../kinds/map/logic/history.ts'
import type { MapEntries } from '../kinds/map/machine/entries.ts'
import type { KeyWrite } from '../kinds/map/machine/arguments.ts'
import { BATCHER, type MapMethod } from '../kinds/map/machine/commands.ts'
import type { CollectionCommand } from '../machine/types.ts'
import { HeldWrites } from '../host/held-writes.ts'
import type { Execution } from '../host/log.ts'
import type { LocalCopy } from '../host/local-copy.ts'

/** Maximum time for which a write waits for a transaction, ms. */
const MAX_HOLD_MS = 2_000
/** Maximum number of claims. Beyond it the oldest is forgotten, which can only cause a conflict. */
const MAX_CLAIMS = 256

/** A transaction that has had a conflict, and will probably be sent again. */
interface Claim {
  readonly node: string
  readonly keys: ReadonlySet<string>
  conflicts: number
  /** Monotonic time at which the claim ends. */
  until: number
}

/**
 * Holds this node's writes back for a transaction, of any node, that has had two conflicts in a row. Plain writes never
 * fail, so a stream of them would otherwise starve it. Like `FairQueues`, this is only advice, which is read from the log.
 */
export class StarvationGuard<K, V> {
  readonly #replica: LocalCopy<MapEntries<K, V>>
  readonly #held: HeldWrites
  readonly #claims = new Set<Claim>()
  /** The claims for which the held writes wait, and the monotonic time at which they began to. */
  #awaited: readonly Claim[] = []
  #since = 0

  constructor(replica: LocalCopy<MapEntries<K, V>>) {
    this.#replica = replica
    this.#held = new HeldWrites(replica, () => Math.min(this.#since + MAX_HOLD_MS, Math.max(...this.#awaited.map(({ until }) => until))))
  }

  /** Records an applied transaction. Transactions have no ids, so a claim covers all transactions of its node that read its keys. */
  applied({ node, patience, reads, changed }: Contender, isCommitted: boolean, now: number): void {
    const claims = this.#claims
    if (reads[0] === undefined || (isCommitted && claims.size === 0)) return
    const keys = new Set(reads.map(({ text }) => text))
    const cause = changed ?? reads[0].text // in a database, the conflict may be in another Map
    let [conflicts, known] = [1, undefined as Claim | undefined]
    for (const claim of claims) {
      if (claim.until <= now) claims.delete(claim)
      else if (claim.node === node) {
        if (claim.keys.has(cause)) conflicts = Math.max(conflicts, claim.conflicts + 1)
        if (!claim.keys.isSubsetOf(keys)) continue
        if (isCommitted) claim.until = now
        else if (claim.keys.size === keys.size) known = claim
      }
    }
    if (isCommitted) return
    claims.add(Object.assign(known ?? { node, keys }, { conflicts, until: now + patience }))
    if (claims.size > MAX_CLAIMS) claims.delete(claims.values().next().value as Claim)
  }

  /** Sends a write, at once unless it must wait for a transaction or for an earlier write that does. */
  execute(command: CollectionCommand, options: CallOptions | undefined): Execution {
    const isHeld = !this.#held.isEmpty || (this.#claims.size > 0 && this.#beginsToWait(command))
    return isHeld ? this.#held.add(command, options) : this.#replica.submit(command, options)
  }

  get isHolding(): boolean {
    return !this.#held.isEmpty
  }

  /** See `HeldWrites.defer`. */
  defer<R>(options: CallOptions, send: (options: CallOptions) => Promise<R>): Promise<R> {
    return this.#held.defer(options, send)
  }

  release(): void {
    this.#held.release()
  }

  #beginsToWait({ method, args }: CollectionCommand): boolean {
    const { machine } = this.#replica
    const keys = (machine.methods.get(method) as MapMethod | undefined)?.key
    const batch = method === 'transaction' && args[2] === BATCHER ? (args[1] as readonly KeyWrite<V>[]) : undefined
    if (keys === 'none' && batch === undefined) return false
    const { key, tree } = machine.state
    const first = keys === 'first' ? findKeyText(key, args[0] as K, tree) : undefined
    const mayChange = (claim: Claim): boolean =>
      batch?.some(({ text }) => claim.keys.has(text)) ?? (first === undefined || claim.keys.has(first))
    const awaited: Claim[] = []
    this.#since = this.#replica.clock.monotonic()
    for (const claim of this.#claims) {
      if (claim.until <= this.#since) this.#claims.delete(claim)
      else if (claim.conflicts > 1 && mayChange(claim)) awaited.push(claim)
    }
    this.#awaited = awaited
    return awaited.length > 0
  }
}
