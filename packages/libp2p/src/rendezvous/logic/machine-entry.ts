import { deriveId, isAddress, isPeerId, joinAddress, splitAddress } from '@mosaik/core'
import type { NetworkId, PeerId } from '@mosaik/core'
import { distance } from '../../dial/logic/dial-order.ts'

const MAX_ADDRESSES = 16

/** A node in a directory that processes of one machine share, as far as the name of its file tells. */
export interface MachineEntry {
  /** Stands for the network and does not reveal its name. */
  readonly network: string
  readonly peer: PeerId
  readonly pid: number
  /** When its process started, so that a later one with its pid is not taken for it. */
  readonly start: string
}

export const networkTag = (network: NetworkId): string => deriveId(network, 'machine').slice(0, 16)

/** @param serial makes the name unique among the files of a process; without dots */
export function entryFileName({ network, peer, pid, start }: MachineEntry, serial: string): string {
  return [network, peer, pid, start, serial].join('.')
}

/** Undefined for a file that is not an entry. */
export function parseEntryFileName(name: string): MachineEntry | undefined {
  const [network = '', peer, pid = '', start = '', serial] = name.split('.')
  if (!/^[0-9a-f]{16}$/.test(network) || !isPeerId(peer) || !/^[1-9]\d*$/.test(pid) || serial === undefined) return undefined
  return { network, peer, pid: Number(pid), start }
}

/** What an entry's file holds: an address a line. Addresses that lead nowhere but to this machine are enough where there are any. */
export function encodeEntry(addresses: readonly string[]): string {
  const local = addresses.filter((address) => distance(address) === 'local')
  const told = local.length > 0 ? local : addresses.filter((address) => distance(address) !== 'relay')
  return [...told.slice(0, MAX_ADDRESSES), ''].join('\n')
}

/**
 * The addresses in an entry's file, without those that lead to another machine: this one may have moved since.
 * Undefined while the file is being written.
 *
 * @param hosts IP addresses of this machine
 */
export function decodeEntry(text: string, peer: PeerId, hosts: ReadonlySet<string>): readonly string[] | undefined {
  if (!text.endsWith('\n')) return undefined
  const isHere = (address: string): boolean => distance(address) === 'local' || hosts.has(address.split('/')[2] ?? '')
  return text
    .split('\n')
    .filter((line) => isAddress(line) && [undefined, peer].includes(splitAddress(line).peerId) && isHere(line))
    .slice(0, MAX_ADDRESSES)
    .map((address) => joinAddress(address, peer))
}
