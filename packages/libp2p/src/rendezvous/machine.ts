import { componentLogger, MosaikError } from '@mosaik/core'
import type { Logger } from '@mosaik/core'
import { interfaceAddresses } from '../interfaces.ts'
import { addressesIn, entryOf, nameOf, networkTag, textOf } from '../logic/machine-entry.ts'
import type { MachineEntry } from '../logic/machine-entry.ts'
import type { Host } from '../seam.ts'
import { MachineDirectory } from './machine-directory.ts'
import { startOf } from './process-start.ts'
import { Audience } from './source.ts'
import type { PeerSource } from './source.ts'

/** How often a node looks whether the directory has changed, ms. */
const LOOK_MS = 250
/** An entry that was removed, or could not be written, is written again after this time, ms. */
const WRITE_AGAIN_MS = 5_000
/** Peers are told one at a time, since a node hears of the others from the first one; the next after this time, ms. */
const LONELY_MS = 500
/** The same while the node is connected: so that two halves of a network meet. */
const CONNECTED_MS = 10_000
/** Entries remembered, of all networks; more are not looked at. */
const MAX_ENTRIES = 8_192

/**
 * Finds peers of this network among the processes of this user on this machine. Each node has a file in a directory of the
 * user's; whoever looks there removes what killed processes have left.
 *
 * Throws `ERR_STORAGE` when others may write to the directory. Any other failure is logged as a warning, once, and the node
 * goes on without.
 */
export function createMachinePeers(host: Host): PeerSource {
  const peers = new MachinePeers(host)
  peers.start()
  return peers
}

class MachinePeers implements PeerSource {
  readonly #host: Host
  readonly #logger: Logger
  readonly #directory = new MachineDirectory()
  readonly #me: MachineEntry
  readonly #serial: string
  readonly #audience: Audience
  /** By the names of their files: addresses of peers of this network, nothing of others. */
  readonly #entries = new Map<string, readonly string[]>()
  /** Whose turn it is to be told. It begins anywhere, so that not everybody dials the same peers. */
  #turn: number
  #tellAt = 0
  #own: { readonly name: string; readonly text: string } | undefined
  #written = 0
  #writeAgainAt = 0
  #hasWarned = false
  #cancel = (): void => {}

  constructor(host: Host) {
    this.#host = host
    this.#logger = componentLogger(host.logger, 'mosaik:machine')
    this.#audience = new Audience(this.#logger)
    this.#me = { network: networkTag(host.networkId), peer: host.id, pid: process.pid, start: startOf(process.pid) ?? '' }
    this.#serial = host.prng.uint32().toString(36)
    this.#turn = host.prng.uint32()
  }

  start(): void {
    try {
      this.#update()
    } catch (error) {
      if (MosaikError.is(error)) throw error
      this.#warn(error)
    }
    this.#cancel = this.#host.clock.after(LOOK_MS, () => this.#look())
  }

  onLocalPeer(found: (addresses: readonly string[]) => void): () => void {
    const stop = this.#audience.add(found)
    this.#tellAt = 0
    this.#tellNext()
    return stop
  }

  async close(): Promise<void> {
    this.#cancel()
    this.#audience.clear()
    if (this.#own !== undefined) this.#directory.remove(this.#own.name)
  }

  #look(): void {
    this.#cancel = this.#host.clock.after(LOOK_MS, () => this.#look())
    try {
      this.#update()
    } catch (error) {
      this.#warn(error)
    }
    this.#tellNext()
  }

  /** Written before read: of two nodes that start at once, one at least finds the other. */
  #update(): void {
    try {
      this.#write()
    } finally {
      this.#directory.ifChanged((names) => this.#read(names))
    }
  }

  #write(): void {
    const text = textOf(this.#host.addresses.value)
    const now = this.#host.clock.monotonic()
    if (this.#own?.text === text || now < this.#writeAgainAt) return
    this.#writeAgainAt = now + WRITE_AGAIN_MS
    const before = this.#own
    const name = nameOf(this.#me, `${this.#serial}-${++this.#written}`)
    this.#directory.write(name, text)
    this.#own = { name, text }
    if (before !== undefined) this.#directory.remove(before.name)
  }

  #read(names: ReadonlySet<string>): void {
    if (this.#own !== undefined && !names.has(this.#own.name)) this.#own = undefined
    for (const name of this.#entries.keys()) if (!names.has(name)) this.#onRemoved(name)
    const hosts = new Set(interfaceAddresses().map(({ address }) => address))
    for (const name of names) {
      if (this.#entries.size >= MAX_ENTRIES) return
      const entry = name === this.#own?.name || this.#entries.has(name) ? undefined : entryOf(name)
      if (entry === undefined) continue
      if (startOf(entry.pid) !== entry.start) this.#directory.remove(name)
      else if (entry.network !== this.#me.network) this.#entries.set(name, [])
      else this.#meet(name, entry, addressesIn(this.#directory.read(name), entry.peer, hosts))
    }
  }

  #onRemoved(name: string): void {
    this.#entries.delete(name)
    const entry = entryOf(name)
    if (entry?.network !== this.#me.network) return
    // A node whose addresses change writes a new file before it removes the old one.
    if (!this.#entries.keys().some((other) => other.startsWith(`${entry.network}.${entry.peer}.`))) this.#host.departed(entry.peer)
  }

  /** @param addresses undefined while the file is being written */
  #meet(name: string, { peer, pid }: MachineEntry, addresses: readonly string[] | undefined): void {
    if (addresses === undefined) return
    const isTwin = peer === this.#host.id
    this.#entries.set(name, isTwin ? [] : addresses)
    if (isTwin) {
      this.#logger.warn(
        'process %d runs with the same secret key as this node (%s): others take the two for one. Give each its own',
        pid,
        peer,
      )
    } else if (addresses.length > 0) {
      this.#host.learn(peer, addresses)
      // Newcomers dial those who are there, unless these cannot be dialled.
      if (this.#host.addresses.value.length === 0) this.#audience.tell(addresses)
    }
  }

  #tellNext(): void {
    const now = this.#host.clock.monotonic()
    if (this.#audience.isEmpty || now < this.#tellAt) return
    this.#tellAt = now + (this.#host.connections.value.size === 0 ? LONELY_MS : CONNECTED_MS)
    const all = [...this.#entries.values()].filter((addresses) => addresses.length > 0)
    const next = all[this.#turn++ % all.length]
    if (next !== undefined) this.#audience.tell(next)
  }

  #warn(error: unknown): void {
    const message = error instanceof Error ? error.message : error
    if (this.#hasWarned) return this.#logger.debug('%s', message)
    this.#hasWarned = true
    this.#logger.warn('processes of this machine may not find each other by the name of their network: %s', message)
  }
}
