import { splitAddress } from '@mosaik/core'
import { TRANSIENT_TAG, VISITOR_TAG } from '@mosaik/core/internal'
import { type DialOutcome, isRefusal } from '../../logic/dial-outcome.ts'
import type { PeerEntry } from '../../types.ts'
import type { DiscoveryContext } from '../context.ts'

/** Maximum number of refusing nodes that are remembered besides the bootstrap nodes. One is enough to keep a group from starting. */
const MAX_FOUND = 4

/** Collects the signs that a service runs where this node cannot join it. A group does not start empty beside such a service. */
export class FirstContact {
  readonly #node: DiscoveryContext
  /** The latest outcome at each bootstrap address or name. */
  readonly #bootstrap = new Map<string, DialOutcome>()
  /** The found peers and addresses whose latest dial has met another secret. */
  readonly #found = new Set<string>()
  #hasHadPeer = false

  constructor(node: DiscoveryContext) {
    this.#node = node
  }

  /** A bootstrap address, or a found node, that refuses this node. */
  get refusedBy(): string | undefined {
    const [address] = this.#bootstrap.entries().find(([, outcome]) => isRefusal(outcome)) ?? []
    return address ?? this.#found.values().next().value
  }

  /**
   * A bootstrap address that may lead to the service, if this node has never been connected to a peer other than a client.
   * A client that answers at such an address is enough only if it knows of nothing but clients.
   */
  get unanswered(): string | undefined {
    this.notePeers()
    if (this.#hasHadPeer) return undefined
    const others = this.#node.config.bootstrap.filter((address) => !this.#leadsToSelf(address))
    const silent = others.find((address) => this.#bootstrap.get(address) !== 'peer')
    return silent ?? (this.#knowsOnlyClients() ? undefined : others[0])
  }

  /** The found nodes that must be dialled again, since nothing else would show that they have stopped refusing. */
  get refusing(): readonly string[] {
    return [...this.#found]
  }

  /** Records the outcome of a dial. `wasFound` is true for a target that a search has found, or that the program has given. */
  record(to: string, outcome: DialOutcome, wasFound: boolean): void {
    if (this.#node.config.bootstrap.includes(to)) this.#bootstrap.set(to, outcome)
    else if (outcome !== 'other-secret') this.#found.delete(to)
    else if (wasFound && this.#found.size < MAX_FOUND) this.#found.add(to)
  }

  /** Called when the connections or the catalog have changed. An entry alone does not count, since a client may have passed it on. */
  notePeers(): void {
    const { endpoint, state } = this.#node
    this.#hasHadPeer ||= endpoint.connections.value.values().some((peer) => isOtherThanClient(state.store.entryOf(peer)))
  }

  #knowsOnlyClients(): boolean {
    const { endpoint, state } = this.#node
    return ![...state.store.held()].some(({ entry }) => entry?.peerId !== endpoint.id && isOtherThanClient(entry))
  }

  #leadsToSelf(address: string): boolean {
    const { endpoint } = this.#node
    return this.#bootstrap.get(address) === 'self' || splitAddress(address).peerId === endpoint.id || endpoint.listensAt?.(address) === true
  }
}

function isOtherThanClient(entry: PeerEntry | undefined): boolean {
  return entry !== undefined && !entry.hasTag(TRANSIENT_TAG) && !entry.hasTag(VISITOR_TAG)
}
