import type { Endpoint, PeerId, WatchSource } from '@mosaik/core'
import type { SimWorld } from '@mosaik/core/testing'

/** Records when the world has taken a peer from a client: by ending their connection, by a partition, or by killing that peer. */
export class LostReplicas {
  readonly #world: SimWorld
  /** The virtual time at which a connection of each client last ended. */
  readonly #endedAt = new Map<Endpoint, number>()
  readonly #partitions: { readonly separates: (a: PeerId, b: PeerId) => boolean; until: number }[] = []

  constructor(world: SimWorld) {
    this.#world = world
    const partition = world.partition.bind(world)
    world.partition = (group, others, options) => {
      const has = (some: typeof group, peer: PeerId): boolean => [some].flat().some((endpoint) => (endpoint as Endpoint).id === peer)
      const blocks = (a: PeerId, b: PeerId): boolean => has(group, a) && (others === undefined ? !has(group, b) : has(others, b))
      const record = { separates: (a: PeerId, b: PeerId) => blocks(a, b) || blocks(b, a), until: Infinity }
      const heal = partition(group, others, options)
      this.#partitions.push(record)
      return () => {
        record.until = Math.min(record.until, world.now)
        heal()
      }
    }
  }

  watch(client: Endpoint): void {
    const connections = client.connections as WatchSource<ReadonlySet<PeerId>>
    let before = connections.value
    connections.listen((now) => {
      if (!before.isSubsetOf(now)) this.#endedAt.set(client, this.#world.now)
      before = now
    })
  }

  /** Whether a partition has separated two peers at any moment since the virtual time `since`. */
  wereSeparated(a: PeerId, b: PeerId, since: number): boolean {
    return this.#partitions.some(({ separates, until }) => until >= since && separates(a, b))
  }

  /** Whether the client has lost a peer since the virtual time `since`. `dead` are the killed processes. */
  hasLost(client: Endpoint, since: number, dead: readonly PeerId[]): boolean {
    const isCutOff = (peer: PeerId): boolean => this.wereSeparated(client.id, peer, since)
    return (
      (this.#endedAt.get(client) ?? -1) >= since || client.connections.value.values().some((peer) => dead.includes(peer) || isCutOff(peer))
    )
  }
}
