import { crc32 } from 'node:zlib'
import type { TraderInstruction } from './types.ts'

/** A running checksum of one trader's consecutive instructions. It tells a file that is sent again from another file. */
export interface Checksum {
  /** Sequence number of the first instruction that the checksum covers. */
  readonly from: number
  readonly crc: number
}

/** Returns the checksum that also covers the trader's next instruction. Without `before`, it begins there. */
export function extended(before: Checksum | undefined, instruction: TraderInstruction): Checksum {
  return { from: before?.from ?? instruction.sequence, crc: crc32(textOf(instruction), before?.crc ?? 0) }
}

/** Snapshots hold checksums, so this form must never change. */
function textOf(instruction: TraderInstruction): string {
  if (instruction.type === 'cancel') return `${instruction.order};`
  const { pair, side, price, quantity } = instruction
  return `${pair} ${side} ${price} ${quantity};`
}
