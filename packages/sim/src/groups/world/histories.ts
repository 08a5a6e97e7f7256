import type { RegistersState } from '../actors/register.ts'
import type { Applied } from './oracle.ts'

type Position = Pick<RegistersState, 'index' | 'offset'> & { readonly chain: string | number }

/** A state of the registers: the last change, and the state to which it was applied. */
export interface History {
  readonly last: Applied
  readonly before: History | undefined
}

/** Every state that any machine has had. It knows a state by its hash of all applied changes, and so needs no lineage or term. */
export class Histories {
  readonly #known = new Map<string, History>()

  /** Records that a machine has applied a change to the state `before`. Returns the new state. */
  extend(before: History | undefined, last: Applied): History {
    const key = keyOf({ index: last.entry.index, offset: last.offset, chain: last.chain })
    return this.#known.getOrInsertComputed(key, () => ({ last, before }))
  }

  /** Returns undefined for the empty state. */
  of(state: Position): History | undefined {
    return this.#known.get(keyOf(state))
  }
}

/** Yields the changes of a state, newest first. */
export function* changesIn(history: History | undefined): Generator<Applied> {
  for (let each = history; each !== undefined; each = each.before) yield each.last
}

function keyOf({ index, offset, chain }: Position): string {
  return `${index} ${offset} ${chain}`
}
