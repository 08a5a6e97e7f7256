import { type Logger, type PeerId, sleep } from '@mosaik/core'
import { backoff, componentLogger } from '@mosaik/core/internal'
import { distance } from '../../dial/logic/dial-order.ts'
import { logFailure } from '../../guard.ts'
import type { ServiceHost } from '../../host.ts'
import { PeerListeners, type PeerSource } from '../source.ts'
import { openMainlineDht, type MainlineDht } from './dht.ts'
import { type WritableDhtKey, ownDhtKeyOf, type DhtKey, dhtKeyOf, seal, slotsOf, unseal } from './keys.ts'
import { isRecordCurrent, type MainlineRecord, decodeRecord, chooseSlot, encodeRecord } from './logic/record.ts'

/**
 * Backoff between rounds of reading and publishing DHT records. It applies while no peer is connected, and after a
 * round has failed.
 */
const ISOLATED_BACKOFF = { initial: 1_000, factor: 1.6, max: 120_000, jitter: 0.25 } as const
/**
 * Minimum pause between two accesses to the DHT while the node has peers, ms. The actual pause is up to a third longer.
 *
 * Even a node with peers keeps reading and publishing DHT records. If the network has split, that lets the two halves
 * find each other again.
 */
const SETTLED_MS = 10 * 60_000
/**
 * Interval at which the node checks whether its connections or addresses have changed, ms. These checks run during the
 * pause between two accesses to the DHT, so that a change can end the pause early.
 */
const POLL_MS = 1_000
/** Time for which the result of looking up a peer is reused, ms. */
const SEEK_AGAIN_MS = 15_000
/** Maximum number of cached lookups. The oldest is evicted first. */
const MAX_SOUGHT = 256

/** The result of reading one key of the DHT. */
interface ReadResult<P extends DhtKey> {
  readonly dhtKey: P
  readonly record: MainlineRecord | undefined
  /** Sequence number of the stored item, or 0 if there was none. */
  readonly seq: number
}

/**
 * Finds peers of this network in the Mainline DHT by the network's name, and individual peers by their ids. Failures
 * are only logged, the first one as a warning.
 *
 * @param isClosed whether private and loopback addresses are published too, as in tests
 */
export function createMainlinePeers(host: ServiceHost, isClosed = false): PeerSource {
  const peers = new MainlinePeers(host, isClosed)
  peers.run().catch(logFailure(host.logger, 'the search in the Mainline DHT'))
  return peers
}

class MainlinePeers implements PeerSource {
  isInFirstSearch = true
  readonly #host: ServiceHost
  readonly #isClosed: boolean
  readonly #logger: Logger
  readonly #listeners: PeerListeners
  readonly #own: WritableDhtKey
  readonly #slots: readonly WritableDhtKey[]
  readonly #sought = new Map<PeerId, { readonly at: number; readonly done: Promise<void> }>()
  readonly #closing = new AbortController()
  #dht: Promise<MainlineDht> | undefined
  /** Records of other peers that were found when the DHT was last read. */
  #found: readonly MainlineRecord[] = []
  #hasWarned = false

  constructor(host: ServiceHost, isClosed: boolean) {
    this.#host = host
    this.#isClosed = isClosed
    this.#logger = componentLogger(host.logger, 'mosaik:mainline')
    this.#listeners = new PeerListeners(this.#logger)
    this.#own = ownDhtKeyOf(host.networkId, host.options.secretKey)
    this.#slots = slotsOf(host.networkId)
  }

  /**
   * Repeatedly reads the network's DHT records and publishes this node's record, until `close` is called. Never
   * rejects.
   */
  async run(): Promise<void> {
    const { prng } = this.#host
    let delays = backoff(ISOLATED_BACKOFF, prng)
    while (!this.#closing.signal.aborted) {
      const addresses = this.#addresses
      const isSettled = (await this.#try(addresses)) && !this.#isAlone
      if (isSettled) delays = backoff(ISOLATED_BACKOFF, prng)
      await this.#pause(isSettled ? SETTLED_MS * (1 + prng.float() / 3) : delays.next().value, addresses)
    }
  }

  onLocalPeer(found: (addresses: readonly string[]) => void): () => void {
    return this.#listeners.add(
      found,
      this.#found.map(({ addresses }) => addresses),
    )
  }

  seek(peer: PeerId): Promise<void> {
    const now = this.#host.clock.monotonic()
    const last = this.#sought.get(peer)
    if (last !== undefined && now - last.at < SEEK_AGAIN_MS) return last.done
    const done = this.#seek(peer)
    this.#sought.delete(peer)
    this.#sought.set(peer, { at: now, done })
    if (this.#sought.size > MAX_SOUGHT) this.#sought.delete(this.#sought.keys().next().value as PeerId)
    return done
  }

  async close(): Promise<void> {
    this.#closing.abort()
    this.#listeners.clear()
    await this.#leave()
  }

  get #isAlone(): boolean {
    return this.#host.connections.value.size === 0
  }

  /** Addresses of this node that others may be able to dial over the internet. */
  get #addresses(): readonly string[] {
    const { addresses, options } = this.#host
    const isOfUse = (address: string): boolean => ['public', 'relay'].includes(distance(address)) || options.announce.includes(address)
    return this.#isClosed ? addresses.value : addresses.value.filter(isOfUse)
  }

  /** Waits for `ms`. Returns early if the node's addresses differ from `published`, or if it loses its last peer. */
  async #pause(ms: number, published: readonly string[]): Promise<void> {
    const { clock } = this.#host
    const { signal } = this.#closing
    const end = clock.monotonic() + ms
    const wasAlone = this.#isAlone
    const isQuiet = (): boolean => this.#addresses.join() === published.join() && (wasAlone || !this.#isAlone)
    for (let left = ms; !signal.aborted && left > 0 && isQuiet(); left = end - clock.monotonic())
      await sleep(clock, Math.min(left, POLL_MS), { signal }).catch(() => {})
  }

  /**
   * Runs one round of reading and publishing DHT records, and returns true if it succeeded. After an error, the next
   * round uses a new socket.
   */
  async #try(addresses: readonly string[]): Promise<boolean> {
    try {
      const isDone = await this.#round(await this.#open(), addresses)
      this.#hasWarned = false
      return isDone
    } catch (error) {
      this.isInFirstSearch = false
      await this.#leave()
      if (this.#closing.signal.aborted) return false
      const level = this.#hasWarned ? 'debug' : 'warn'
      this.#hasWarned = true
      this.#logger[level]('cannot look for peers over the internet, retrying: %s', (error as Error).message)
      return false
    }
  }

  #open(): Promise<MainlineDht> {
    return (this.#dht ??= openMainlineDht(this.#host.clock, this.#host.options.mainlineNodes, this.#closing.signal, this.#logger))
  }

  async #leave(): Promise<void> {
    const dht = this.#dht
    this.#dht = undefined
    const left = await dht?.catch(() => undefined)
    left?.close()
  }

  /**
   * Publishes this node's record (its addresses) in the DHT. Returns false if a write failed.
   *
   * A record can be stored under the node's own DHT key, and under a few keys (slots) that all nodes of the network
   * share. This method reads all of these keys, and then writes the record:
   * - under the node's own key, if the record there is missing or outdated;
   * - under the slot that `chooseSlot` picks, if it picks one.
   */
  async #round(dht: MainlineDht, addresses: readonly string[]): Promise<boolean> {
    const { id, clock, prng } = this.#host
    const own = decodeRecord(encodeRecord({ peer: id, at: clock.now(), addresses }))
    const results = await Promise.allSettled([this.#own, ...this.#slots].map((dhtKey) => this.#read(dht, dhtKey)))
    this.isInFirstSearch = false
    const read = results.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
    if (read.length === 0) throw results.find((each) => each.status === 'rejected')?.reason
    const mine = read.filter(({ dhtKey }) => dhtKey === this.#own)
    const slots = read.filter(({ dhtKey }) => dhtKey !== this.#own)
    const isIsolated = this.#isAlone && this.#found.length > 0
    this.#found = slots.flatMap(({ record }) => (record === undefined || record.peer === id ? [] : record))
    if (own === undefined) return true
    const outdated = [...mine.filter(({ record }) => !isRecordCurrent(own, record)), ...chooseSlot(own, slots, isIsolated, prng.float())]
    return (await Promise.all(outdated.map((seen) => this.#write(dht, seen, own)))).every(Boolean)
  }

  /** Reads one key, and reports the peer in its record to the listeners. */
  async #read<P extends DhtKey>(dht: MainlineDht, dhtKey: P): Promise<ReadResult<P>> {
    const item = await dht.get(dhtKey)
    const record = item && unseal(this.#host.networkId, item.bytes)
    if (record !== undefined && record.peer !== this.#host.id) this.#listeners.emit(record.addresses)
    return { dhtKey, record, seq: item?.seq ?? 0 }
  }

  async #write(dht: MainlineDht, { dhtKey, seq }: ReadResult<WritableDhtKey>, own: MainlineRecord): Promise<boolean> {
    try {
      await dht.put(dhtKey, { bytes: seal(this.#host.networkId, own), seq: Math.max(own.at, seq + 1) })
      return true
    } catch (error) {
      this.#logger.debug("could not publish this node's addresses in the Mainline DHT, retrying: %s", (error as Error).message)
      return false
    }
  }

  async #seek(peer: PeerId): Promise<void> {
    try {
      const { record } = await this.#read(await this.#open(), dhtKeyOf(this.#host.networkId, peer))
      if (record?.peer === peer) this.#host.learn(peer, record.addresses)
    } catch (error) {
      this.#logger.debug('could not look up peer %s in the Mainline DHT: %s', peer, (error as Error).message)
    }
  }
}
