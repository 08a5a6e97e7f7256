import { defineFunction } from '../../src/index.ts'

/** Each of these functions takes the number of a call, and returns it. */
export const Pay = defineFunction<number, number>('pay')
export const Quote = defineFunction<number, number>('quote', {}, { idempotent: true })

/** The only argument of `handler.ts`, as JSON. */
export interface HandlerArguments {
  readonly network: string
  readonly listen: string
  readonly bootstrap: readonly string[]
  /** The file to which the process appends the number of each call before it runs the call. */
  readonly journal: string
}
