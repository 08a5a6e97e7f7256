/** One operation of a concurrent history. It must take effect at some moment between `calledAt` and `endedAt`. */
export interface TimedOperation<S> {
  readonly calledAt: number
  /** The time at which the operation ended, or `Infinity` if the caller never learned the outcome. */
  readonly endedAt: number
  /** Returns the state after the operation, or undefined if the operation is impossible in `state`. */
  readonly step: (state: S) => S | undefined
}

/** Maximum number of orderings that the search tries. Many concurrent calls have too many orderings to try them all. */
const MAX_TRIED = 200_000

interface Moment {
  readonly operation: number
  readonly isCall: boolean
  next: Moment | undefined
  previous: Moment | undefined
  /** If this list node is the start of an operation, the node for that operation's end. */
  end: Moment | undefined
}

/**
 * Whether the operations are linearizable: some sequential order of them respects real time and explains every result.
 *
 * 1. The function first tries the order in which the operations are given. This shortcut matters because a search is
 *    too slow when many operations never ended.
 * 2. If that order fails, it searches for another with the algorithm of Wing and Gong. It gives up and returns false
 *    after `MAX_TRIED` failed orderings.
 *
 * The search remembers each combination of ordered operations and resulting state, and never tries one twice (Lowe's
 * cache). For that, `key` must return a string that identifies a state.
 */
export function isLinearizable<S>(operations: readonly TimedOperation<S>[], initial: S, key: (state: S) => string): boolean {
  if (isInOrder(operations, initial)) return true
  const head: Moment = { operation: -1, isCall: false, next: chain(operations), previous: undefined, end: undefined }
  if (head.next !== undefined) head.next.previous = head
  const done: { readonly call: Moment; readonly before: S }[] = []
  const tried = new Set<string>()
  let set = 0n
  let state = initial
  let at = head.next
  while (at !== undefined) {
    const bit = 1n << BigInt(at.operation)
    if (at.isCall) {
      const after = (operations[at.operation] as TimedOperation<S>).step(state)
      const mark = after === undefined ? '' : `${(set | bit).toString(36)} ${key(after)}`
      if (after !== undefined && !tried.has(mark)) {
        if (tried.add(mark).size > MAX_TRIED) return false
        done.push({ call: at, before: state })
        set |= bit
        state = after
        lift(at)
        at = head.next
      } else at = at.next
    } else {
      // The search has reached the end of an operation that it has not yet placed in the linear order. The operation
      // cannot be placed any later, so undo the last choice.
      const last = done.pop()
      if (last === undefined) return false
      state = last.before
      set &= ~(1n << BigInt(last.call.operation))
      unlift(last.call)
      at = last.call.next
    }
  }
  return true
}

/** Whether the given order is itself a valid linearization. */
function isInOrder<S>(operations: readonly TimedOperation<S>[], initial: S): boolean {
  let state = initial
  let lastCall = Number.NEGATIVE_INFINITY
  for (const { calledAt, endedAt, step } of operations) {
    const after = endedAt <= lastCall ? undefined : step(state)
    if (after === undefined) return false
    state = after
    lastCall = Math.max(lastCall, calledAt)
  }
  return true
}

/**
 * Builds a linked list of the start and end events of all operations, sorted by time, and returns its first element. If
 * a start and an end have the same time, the end comes first.
 */
function chain<S>(operations: readonly TimedOperation<S>[]): Moment | undefined {
  const all: { readonly at: number; readonly moment: Moment }[] = []
  operations.forEach(({ calledAt, endedAt }, operation) => {
    const end: Moment = { operation, isCall: false, next: undefined, previous: undefined, end: undefined }
    all.push({ at: calledAt, moment: { operation, isCall: true, next: undefined, previous: undefined, end } }, { at: endedAt, moment: end })
  })
  all.sort((a, b) => (a.at === b.at ? Number(a.moment.isCall) - Number(b.moment.isCall) : a.at - b.at))
  all.forEach(({ moment }, i) => {
    moment.next = all[i + 1]?.moment
    moment.previous = all[i - 1]?.moment
  })
  return all[0]?.moment
}

/** Removes an operation's start and end from the list. */
function lift(call: Moment): void {
  for (const { previous, next } of [call, call.end as Moment]) {
    if (previous !== undefined) previous.next = next
    if (next !== undefined) next.previous = previous
  }
}

/** Reverses `lift`, by reinserting the end and then the start. */
function unlift(call: Moment): void {
  for (const moment of [call.end as Moment, call]) {
    if (moment.previous !== undefined) moment.previous.next = moment
    if (moment.next !== undefined) moment.next.previous = moment
  }
}
