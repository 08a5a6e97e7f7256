import { deriveId, isAddress, isPeerId, joinAddress, splitAddress } from '@mosaik/core'
import type { NetworkId, PeerId } from '@mosaik/core'
import { distance } from '../../dial/logic/dial-order.ts'

const MAX_ADDRESSES = 16

/**
 * The fields encoded in the name of a node's discovery file. Nodes on the same machine find each other through these
 * files, which they write to a shared directory.
 */
export interface MachineEntry {
  /** Tag that identifies the network without revealing its name. */
  readonly network: string
  readonly peer: PeerId
  readonly pid: number
  /** Start time of the process, which distinguishes it from a later process with the same pid. */
  readonly start: string
}

export const networkTag = (network: NetworkId): string => deriveId(network, 'machine').slice(0, 16)

/**
 * Returns the name of a node's discovery file. `serial` makes the name unique among the files of a process, and must
 * not contain dots.
 */
export function entryFileName({ network, peer, pid, start }: MachineEntry, serial: string): string {
  return [network, peer, pid, start, serial].join('.')
}

/** Parses the name of a node's discovery file. Returns undefined for any other file name. */
export function parseEntryFileName(name: string): MachineEntry | undefined {
  const [network = '', peer, pid = '', start = '', serial] = name.split('.')
  if (!/^[0-9a-f]{16}$/.test(network) || !isPeerId(peer) || !/^[1-9]\d*$/.test(pid) || serial === undefined) return undefined
  return { network, peer, pid: Number(pid), start }
}

/**
 * Returns the content of a node's discovery file: one address per line. If the node has addresses that are local to
 * this machine, only those are listed.
 */
export function encodeEntry(addresses: readonly string[]): string {
  const local = addresses.filter((address) => distance(address) === 'local')
  const told = local.length > 0 ? local : addresses.filter((address) => distance(address) !== 'relay')
  return [...told.slice(0, MAX_ADDRESSES), ''].join('\n')
}

/**
 * Parses a node's discovery file. Returns undefined if the file is still being written. The machine's IP addresses may
 * have changed since the file was written, so addresses that it no longer has are dropped.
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
