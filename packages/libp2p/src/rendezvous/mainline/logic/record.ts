import { isAddress, isPeerId, joinAddress, splitAddress } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'

/** Length to which every record is padded, so that its size reveals nothing. */
const TEXT_LENGTH = 960
const MAX_ADDRESSES = 8
/**
 * Age at which a record in the Mainline DHT is renewed or replaced, ms. The DHT would keep a record for about two
 * hours. Renewing sooner means that the records usually name peers that are still running.
 */
export const RECORD_RENEWAL_MS: number = 20 * 60_000

/** The addresses that a peer has published. They are unverified hints. */
export interface MainlineRecord {
  readonly peer: PeerId
  /** Time of publication by the peer's clock, ms since the epoch. */
  readonly at: number
  /** The peer's addresses, each ending in `/p2p/<peer>`. */
  readonly addresses: readonly string[]
}

/**
 * Encodes a record as text, with one line each for the time, the peer id and every address. The text is padded to a
 * fixed length with line feeds. Only the first eight addresses are considered, and any that do not fit are left out.
 */
export function encodeRecord({ peer, at, addresses }: MainlineRecord): string {
  let text = `${at}\n${peer}`
  for (const full of addresses.slice(0, MAX_ADDRESSES)) {
    const { address } = splitAddress(full)
    if (text.length + 1 + address.length <= TEXT_LENGTH) text += `\n${address}`
  }
  return text.padEnd(TEXT_LENGTH, '\n')
}

/** Decodes a record. Returns undefined if the text is malformed or has no address. */
export function decodeRecord(text: string): MainlineRecord | undefined {
  const [at = '', peer, ...lines] = text.split('\n')
  if (!/^\d{1,15}$/.test(at) || !isPeerId(peer)) return undefined
  const addresses = lines.filter((line) => isAddress(line) && splitAddress(line).peerId === undefined).slice(0, MAX_ADDRESSES)
  return addresses.length === 0 ? undefined : { peer, at: Number(at), addresses: addresses.map((address) => joinAddress(address, peer)) }
}

/** Returns true if `record` is recent and has the same addresses as `own`, this node's current record. */
export const isRecordCurrent = (own: MainlineRecord, record: MainlineRecord | undefined): boolean =>
  isRecent(own, record) && record?.addresses.join() === own.addresses.join()

const isRecent = (own: MainlineRecord, record: MainlineRecord | undefined): boolean =>
  record !== undefined && Math.abs(own.at - record.at) <= RECORD_RENEWAL_MS

/**
 * Chooses the slot in which this node publishes its record, `own`. A slot is one of a fixed set of DHT keys that all
 * nodes of the network share. Returns a list of one slot, or an empty list if nothing should be written.
 *
 * The first rule that applies decides:
 * 1. If a slot already holds an up-to-date record of this node, write nothing.
 * 2. If a slot holds an outdated record of this node, choose that slot.
 * 3. If a slot is empty or holds another node's old record, choose such a slot.
 * 4. If this node reaches none of the peers listed in the slots (`isIsolated`), choose any slot and overwrite it.
 * 5. Otherwise write nothing.
 *
 * @param slots the slots that could be read; `record` is undefined if a slot is empty or malformed
 * @param random a number in [0, 1), so that nodes that choose at the same time pick different slots
 */
export function chooseSlot<Slot extends { readonly record: MainlineRecord | undefined }>(
  own: MainlineRecord,
  slots: readonly Slot[],
  isIsolated: boolean,
  random: number,
): Slot[] {
  const mine = slots.find(({ record }) => record?.peer === own.peer)
  if (mine !== undefined) return isRecordCurrent(own, mine.record) ? [] : [mine]
  const old = slots.filter(({ record }) => !isRecent(own, record))
  const free = old.length === 0 && isIsolated ? slots : old
  const at = Math.floor(random * free.length)
  return free.slice(at, at + 1)
}
