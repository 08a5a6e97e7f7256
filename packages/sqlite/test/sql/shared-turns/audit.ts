/** Judges a run of the bank by its callers' records and the final rows alone. It imports nothing. */

export interface Move {
  readonly id: number
  readonly from: number
  readonly to: number
  readonly cents: number
}

/** What one caller has done and seen. `calledAt` and `endedAt` count the events of all callers. */
export interface Visit {
  readonly id: number
  readonly calledAt: number
  endedAt?: number
  /** The move that it has tried to commit. */
  move?: Move
  /** The id of the last move, or 0, and the balances. */
  saw?: { readonly last: number; readonly balances: readonly number[] }
  outcome?: 'ok' | 'refused' | 'unknown'
}

/** Returns a sentence for each broken promise. `stored` has the ids of the stored moves in their order. */
export function audit(visits: readonly Visit[], stored: readonly number[], balances: readonly number[]): string[] {
  const problems: string[] = []
  const byId = new Map(visits.map((visit) => [visit.id, visit]))
  const states = [{ last: 0, balances: balances.map(() => 0) }]
  for (const id of stored) {
    const { move, saw, outcome } = byId.get(id) as Visit
    const before = states.at(-1) as (typeof states)[number]
    if (move === undefined || outcome === 'refused') return [`${id} is stored, but was rolled back or refused`]
    if (JSON.stringify(saw) !== JSON.stringify(before)) problems.push(`${id} has not read the state before its move`)
    const change = (account: number): number => move.cents * (Number(account === move.to) - Number(account === move.from))
    states.push({ last: id, balances: before.balances.map((cents, account) => cents + change(account)) })
  }
  if (new Set(stored).size < stored.length) problems.push('a move is stored twice')
  if (String(states.at(-1)?.balances) !== String(balances)) problems.push('the moves do not explain the balances')

  const successes = visits.filter(({ outcome }) => outcome === 'ok')
  const acknowledged = successes.filter(({ move }) => move !== undefined)
  for (const { id } of acknowledged) if (!stored.includes(id)) problems.push(`${id} was acknowledged, but is not stored`)
  const positions = new Map(states.map((state, position) => [JSON.stringify(state), position]))
  for (const { id, saw, calledAt } of successes) {
    const position = positions.get(JSON.stringify(saw))
    const earlier = new Set(acknowledged.filter(({ endedAt = Infinity }) => endedAt < calledAt).map((visit) => visit.id))
    if (position === undefined) problems.push(`${id} has succeeded, but has seen a state that was never stored`)
    else if (stored.slice(position).some((later) => earlier.has(later))) problems.push(`${id} has missed a move that ended before its call`)
  }
  return problems
}
