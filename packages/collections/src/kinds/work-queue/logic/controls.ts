import { keyText } from '../../../logic/keys/key-text.ts'
import type { GivenRetention } from '../../../logic/retention.ts'

/** What applies to a whole queue, whichever program has set it. An absent control has no effect. */
export interface Controls {
  paused?: true
  /** Maximum number of active jobs. */
  concurrency?: number
  /** Maximum number of starts within `per` ms. */
  rateLimit?: readonly [max: number, per: number]
  failedRetention?: GivenRetention
}

export type ControlName = keyof Controls

/** One of the `Controls` as an entry of the queue, so that merges and backups carry it as they carry jobs. */
export interface Control {
  readonly control: ControlName
  readonly value: NonNullable<Controls[ControlName]>
}

/** A control's key is its position in this list, from 1. The order must never change. */
export const CONTROL_NAMES: readonly ControlName[] = ['paused', 'concurrency', 'rateLimit', 'failedRetention']

export function controlKey(name: ControlName): string {
  return keyText(CONTROL_NAMES.indexOf(name) + 1)
}
