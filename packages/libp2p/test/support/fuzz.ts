import { EventEmitter } from 'node:events'
import type { Logger, Prng } from '@mosaik/core'

export const pick = <T>(prng: Prng, values: readonly T[]): T => values[prng.uint32() % values.length] as T

/** Returns a copy of `bytes` that is truncated, or has one byte overwritten, or has random bytes inserted. */
export function damaged(prng: Prng, bytes: Uint8Array): Buffer {
  const at = prng.uint32() % Math.max(1, bytes.length)
  const [head, tail] = [bytes.subarray(0, at), bytes.subarray(at + 1)]
  const byte = Uint8Array.of(pick(prng, [0, 0x2d, 0x3f, 0x7f, 0x80, 0xc0, 0xff, prng.uint32()]))
  return Buffer.concat(pick(prng, [[head], [head, byte, tail], [head, byte, tail], [head, prng.bytes(9), tail]]))
}

/** Returns a logger that appends its warnings and errors to `lines`. */
export function alarms(lines: string[]): Logger {
  const write = (...args: unknown[]): void => void lines.push(args.map(String).join(' '))
  return { debug() {}, info() {}, warn: write, error: write }
}

/** A UDP socket in memory. The test receives its packets through `onSend` and emits `message` to respond. */
export class MemorySocket extends EventEmitter {
  onSend: (packet: Buffer, port: number, host: string) => void = () => {}
  isClosed = false

  bind(): void {
    queueMicrotask(() => this.emit('listening'))
  }

  send(data: string | Uint8Array | Uint8Array[], port: number, host: string, done?: (error: null) => void): void {
    const packet = Array.isArray(data) ? Buffer.concat(data) : Buffer.from(data)
    queueMicrotask(() => {
      done?.(null)
      this.onSend(packet, port, host)
    })
  }

  setMulticastTTL(): void {}
  setMulticastInterface(): void {}
  addMembership(): void {}

  close(done?: () => void): void {
    this.isClosed = true
    done?.()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close()
  }
}
