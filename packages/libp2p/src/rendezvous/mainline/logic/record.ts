import { isAddress, isPeerId, joinAddress, splitAddress } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'

/** Length of every record's text, so that it reveals nothing. */
const TEXT_LENGTH = 960
const MAX_ADDRESSES = 8
/**
 * Age from which a record is written again, ms. The DHT would keep it for about two hours; a slot that any node renews earlier mostly names a
 * peer that is alive.
 */
export const RECORD_RENEWAL_MS: number = 20 * 60_000

/** Addresses that a peer has published. A hint. */
export interface MainlineRecord {
  readonly peer: PeerId
  /** By the peer's clock, ms since the epoch. */
  readonly at: number
  /** Each ends in `/p2p/<peer>`. */
  readonly addresses: readonly string[]
}

/** Time, peer id and addresses, a line each, filled up with line feeds. Addresses beyond the eighth, or without room, are left out. */
export function encodeRecord({ peer, at, addresses }: MainlineRecord): string {
  let text = `${at}\n${peer}`
  for (const full of addresses.slice(0, MAX_ADDRESSES)) {
    const { address } = splitAddress(full)
    if (text.length + 1 + address.length <= TEXT_LENGTH) text += `\n${address}`
  }
  return text.padEnd(TEXT_LENGTH, '\n')
}

/** Undefined for text that is not a record with an address. */
export function decodeRecord(text: string): MainlineRecord | undefined {
  const [at = '', peer, ...lines] = text.split('\n')
  if (!/^\d{1,15}$/.test(at) || !isPeerId(peer)) return undefined
  const addresses = lines.filter((line) => isAddress(line) && splitAddress(line).peerId === undefined).slice(0, MAX_ADDRESSES)
  return addresses.length === 0 ? undefined : { peer, at: Number(at), addresses: addresses.map((address) => joinAddress(address, peer)) }
}

/** True for a recent record with the same addresses as `own`. */
export const isRecordCurrent = (own: MainlineRecord, record: MainlineRecord | undefined): boolean =>
  isRecent(own, record) && record?.addresses.join() === own.addresses.join()

const isRecent = (own: MainlineRecord, record: MainlineRecord | undefined): boolean =>
  record !== undefined && Math.abs(own.at - record.at) <= RECORD_RENEWAL_MS

/**
 * The slot that a node writes `own` to, if any: the one that names it, unless that is current, otherwise one that is empty or old. A node
 * that reaches none of the peers there (`isIsolated`) takes any slot.
 *
 * @param slots those that the DHT has answered for; `record` is undefined where a slot is empty or unreadable
 * @param random below 1: nodes that choose at once should choose differently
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
