import { MosaikError } from '@mosaik/core'
import type { TraderInstruction } from './types.ts'

const NAME = /^[\w.:@/-]{1,64}$/

/**
 * Returns the value if it is a valid instruction (an order or a cancel), and otherwise throws `ERR_INVALID_ORDER`. The
 * message names the first invalid field, its value and the allowed values. Unknown fields are ignored.
 */
export function checkInstruction(value: unknown): TraderInstruction {
  if (typeof value !== 'object' || value === null) throw mistake('an instruction', value, 'an object')
  const instruction = value as TraderInstruction
  checkMarketName('trader', instruction.trader)
  count('sequence', instruction.sequence)
  const { type } = instruction
  if (type === 'cancel') {
    count('order', instruction.order)
    if (instruction.order >= instruction.sequence) throw mistake('order', instruction.order, 'the sequence of an earlier order')
  } else if (type === 'order') {
    checkMarketName('pair', instruction.pair)
    if (instruction.side !== 'buy' && instruction.side !== 'sell') throw mistake('side', instruction.side, `'buy' or 'sell'`)
    count('price', instruction.price)
    count('quantity', instruction.quantity)
  } else {
    throw mistake('type', type, `'order' or 'cancel'`)
  }
  return instruction
}

/** Throws `ERR_INVALID_ORDER` unless the value is a valid name for a trader or a pair. */
export function checkMarketName(field: string, value: unknown): asserts value is string {
  if (typeof value !== 'string' || !NAME.test(value)) throw mistake(field, value, '1 to 64 ASCII letters, digits and . _ : @ / -')
}

function count(field: string, value: unknown): void {
  if (!Number.isSafeInteger(value) || (value as number) < 1) throw mistake(field, value, 'a whole number from 1 to 9007199254740991')
}

function mistake(field: string, value: unknown, allowed: string): MosaikError {
  return new MosaikError('ERR_INVALID_ORDER', `${field} is ${shown(value)}; it must be ${allowed}`, { value })
}

function shown(value: unknown): string {
  if (value === undefined) return 'missing'
  if (typeof value === 'string') return JSON.stringify(value.length > 80 ? `${value.slice(0, 80)}…` : value)
  return typeof value === 'object' && value !== null ? 'an object' : String(value)
}
