import type { Logger } from '@mosaik/core'
import type { RemoteInfo, Socket } from 'node:dgram'
import { EventEmitter } from 'node:events'
import { guarded } from '../guard.ts'
import { isAnswer } from '../logic/krpc-answer.ts'

/** Marks a query of a node that answers none (BEP 43). It belongs before the last 14 bytes of a query, `1:t2:…1:y1:qe`. */
const READ_ONLY = Buffer.from('2:roi1e')
const TAIL_BYTES = 14

/** What `bittorrent-dht` needs of a UDP socket. It passes on well-formed answers only, so this node serves no queries. */
export class AskingSocket extends EventEmitter {
  readonly #socket: Socket
  #isClosed = false

  constructor(socket: Socket, logger: Logger) {
    super()
    this.#socket = socket
    const onPacket = (packet: Buffer, from: RemoteInfo): void => {
      if (this.#isClosed) return
      if (isAnswer(packet.toString('latin1'))) this.emit('message', packet, from)
      else logger.debug('dropped a packet from %s: not a well-formed KRPC response', from.address)
    }
    this.#socket.on('message', guarded(logger, 'handling a KRPC response', onPacket))
    this.#socket.on('error', (error) => this.emit('error', error))
    this.#socket.on('close', () => this.emit('close'))
  }

  /** Takes any free port with the first packet. */
  send(packet: Buffer, _offset: number, _length: number, port: number, host: string): void {
    if (this.#isClosed) return
    const parts = [packet.subarray(0, -TAIL_BYTES), READ_ONLY, packet.subarray(-TAIL_BYTES)]
    try {
      this.#socket.send(parts, port, host, (error) => void (error !== null && this.emit('error', error)))
    } catch (error) {
      this.emit('error', error) // The library also sends from its timers.
    }
  }

  close(): void {
    this.#isClosed = true
    this.#socket.close()
  }
}
