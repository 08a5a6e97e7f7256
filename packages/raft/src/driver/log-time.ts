import { hash } from 'node:crypto'
import { canonical, decodeCanonical } from '@mosaik/core'
import type { Shortage } from '../logic/disk-use.ts'
import type { TimeData } from '../logic/entry.ts'
import type { Index } from '../logic/types.ts'
import type { AgreedTime } from '../machine.ts'
import { shortageShape } from '../wire/entry-codec.ts'
import { count, optional, struct, text, toCanonical } from '../wire/shape.ts'

/** Time stands still for a leader whose clock is behind by up to this many ms. Beyond that, the earlier leader's clock counts as wrong. */
const MAX_WAIT_MS = 60_000

/** What the `time` entries of a log have set. It is part of the replicated state. */
export interface LogTime {
  readonly now: number
  /** The key of the last entry, in hex. */
  readonly key: string
  readonly shortage?: Shortage
}

const logTimeShape = struct<LogTime>({ now: count, key: text, shortage: optional(shortageShape) })

export function nextTime(last: LogTime | undefined, { now, key, shortage }: TimeData): LogTime {
  const isBehind = last !== undefined && last.now > now && last.now - now <= MAX_WAIT_MS
  return { now: isBehind ? last.now : now, key: Buffer.from(key).toString('hex'), ...(shortage && { shortage }) }
}

/** Returns the time and the seed of a place in the log. Few commands read their seed, so it is computed on demand. */
export function agreedAt({ now, key }: LogTime, index: Index, offset: number): AgreedTime {
  return {
    now,
    // No place extends another by SHA-256's padding, so the key needs no HMAC.
    get seed() {
      return hash('sha256', `${key} ${index} ${offset}`)
    },
  }
}

export function encodeLogTime(time: LogTime | undefined): Uint8Array {
  return time === undefined ? new Uint8Array() : canonical(toCanonical(time))
}

export function decodeLogTime(bytes: Uint8Array): LogTime | undefined {
  return bytes.length === 0 ? undefined : logTimeShape(decodeCanonical(bytes), 'time')
}
