/**
 * The least that three Node processes can spend on a replicated write in memory. They send Mosaik's messages over TLS, and put
 * each value into a plain Map. There are no terms, sessions, checks or snapshots. The member with the lowest port leads.
 */
import { once } from 'node:events'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { until } from '../peers/until.ts'

const [FORWARD, APPEND, ACKNOWLEDGE] = [1, 2, 3]
/** A frame starts with its length, its type and a log index. An entry starts with its member, its call, and two lengths. */
const [FRAME_HEAD, ENTRY_HEAD] = [9, 9]
const PSK = Buffer.alloc(32, 1)
const TLS = { ciphers: 'TLS_AES_128_GCM_SHA256', minVersion: 'TLSv1.3' } as const

interface Peer {
  readonly socket: TLSSocket
  unsent: Buffer[]
  /** On the leader: the last index that the follower has acknowledged. */
  match: number
  /** On a follower: the last index that it has acknowledged. */
  told: number
}

class BareReplica {
  readonly #number: number
  readonly #map = new Map<string, string>()
  readonly #calls = new Map<number, () => void>()
  readonly #peers: Peer[] = []
  readonly #unapplied: { readonly entries: Buffer; readonly last: number }[] = []
  #proposed: Buffer[] = []
  #lastCall = 0
  #last = 0
  #commit = 0
  #isDue = false

  constructor(number: number) {
    this.#number = number
  }

  set(key: string, value: string): Promise<void> {
    const entry = Buffer.allocUnsafe(ENTRY_HEAD + key.length + Buffer.byteLength(value))
    entry[0] = this.#number
    entry.writeUInt32LE(++this.#lastCall, 1)
    entry.writeUInt16LE(entry.write(key, ENTRY_HEAD, 'latin1'), 5)
    entry.writeUInt16LE(entry.write(value, ENTRY_HEAD + key.length), 7)
    this.#proposed.push(entry)
    this.#flushSoon()
    return new Promise((resolve) => this.#calls.set(this.#lastCall, resolve))
  }

  attach(socket: TLSSocket): void {
    const peer: Peer = { socket: socket.setNoDelay(true), unsent: [], match: 0, told: 0 }
    this.#peers.push(peer)
    let rest: Buffer = Buffer.alloc(0)
    socket.on('data', (chunk: Buffer) => {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
      for (; rest.length >= FRAME_HEAD && rest.length >= rest.readUInt32LE(); rest = rest.subarray(rest.readUInt32LE())) {
        const [type, index] = [rest[4], rest.readUInt32LE(5)]
        if (type === FORWARD || type === APPEND) this.#append(rest.subarray(FRAME_HEAD, rest.readUInt32LE()))
        // An entry that the leader and this follower have is on a majority.
        if (type === APPEND) this.#commit = index
        if (type === ACKNOWLEDGE) peer.match = index
      }
      this.#flushSoon()
    })
  }

  #append(entries: Buffer): void {
    for (let at = 0; at < entries.length; at = endOf(entries, at)) this.#last++
    this.#unapplied.push({ entries, last: this.#last })
    if (this.#number === 0) for (const peer of this.#peers) peer.unsent.push(entries)
  }

  #flushSoon(): void {
    if (!this.#isDue) setImmediate(() => this.#flush())
    this.#isDue = true
  }

  #flush(): void {
    this.#isDue = false
    if (this.#number === 0) this.#lead()
    else this.#follow(this.#peers[0] as Peer)
    this.#proposed = []
    while ((this.#unapplied[0]?.last ?? Infinity) <= this.#commit) this.#apply(this.#unapplied.shift()?.entries as Buffer)
  }

  #lead(): void {
    if (this.#proposed.length > 0) this.#append(Buffer.concat(this.#proposed))
    this.#commit = Math.max(...this.#peers.map(({ match }) => match))
    for (const peer of this.#peers) {
      if (peer.unsent.length === 0) continue
      peer.socket.write(frameOf(APPEND, this.#last, peer.unsent))
      peer.unsent = []
    }
  }

  #follow(leader: Peer): void {
    const frames = this.#proposed.length > 0 ? [frameOf(FORWARD, 0, this.#proposed)] : []
    if (leader.told < this.#last) frames.push(frameOf(ACKNOWLEDGE, (leader.told = this.#last), []))
    if (frames.length > 0) leader.socket.write(Buffer.concat(frames))
  }

  #apply(entries: Buffer): void {
    for (let at = 0; at < entries.length; at = endOf(entries, at)) {
      const valueAt = at + ENTRY_HEAD + entries.readUInt16LE(at + 5)
      this.#map.set(entries.toString('latin1', at + ENTRY_HEAD, valueAt), entries.toString('utf8', valueAt, endOf(entries, at)))
      if (entries[at] !== this.#number) continue
      const call = entries.readUInt32LE(at + 1)
      this.#calls.get(call)?.()
      this.#calls.delete(call)
    }
  }
}

/** Connects the members. `ports` has this member's own port first. */
export async function startBareReplica(ports: readonly [number, ...number[]]): Promise<Pick<BareReplica, 'set'>> {
  const [, ...followers] = ports.toSorted((a, b) => a - b)
  const number = followers.indexOf(ports[0]) + 1
  const replica = new BareReplica(number)
  const accept = async (port: number): Promise<void> => {
    const [socket] = await once(createServer({ ...TLS, pskCallback: () => PSK }).listen(port, '127.0.0.1'), 'secureConnection')
    replica.attach(socket as TLSSocket)
  }
  const dial = async (): Promise<boolean> => {
    const identify = { pskCallback: () => ({ psk: PSK, identity: 'bare' }), checkServerIdentity: () => undefined }
    const socket = connect({ host: '127.0.0.1', port: ports[0], ...TLS, ...identify })
    await once(socket, 'secureConnect')
    replica.attach(socket)
    return true
  }
  await (number === 0 ? Promise.all(followers.map(accept)) : until('the leader of the bare program', dial))
  return replica
}

function frameOf(type: number, index: number, entries: readonly Buffer[]): Buffer {
  const frame = Buffer.concat([Buffer.allocUnsafe(FRAME_HEAD), ...entries])
  frame.writeUInt32LE(frame.length)
  frame[4] = type
  frame.writeUInt32LE(index, 5)
  return frame
}

function endOf(entries: Buffer, at: number): number {
  return at + ENTRY_HEAD + entries.readUInt16LE(at + 5) + entries.readUInt16LE(at + 7)
}
