import type { Index } from './types.ts'

export type VoteResult = 'won' | 'lost' | 'open'

/**
 * Returns the highest index that a majority of the voters has stored, given each voter's match index. Sorts `matches`
 * in place with an insertion sort, because the array is tiny and this is the hottest path.
 */
export function majorityIndex(matches: number[]): Index {
  const count = matches.length
  if (count === 0) return 0
  for (let i = 1; i < count; i++) {
    const match = matches[i] as number
    let j = i - 1
    while (j >= 0 && (matches[j] as number) > match) {
      matches[j + 1] = matches[j] as number
      j--
    }
    matches[j + 1] = match
  }
  return matches[(count - 1) >> 1] as number
}

/**
 * Returns the result of an election so far. `voters` is the total number of voters. It includes those that abstain or
 * stay silent, which count as neither `granted` nor `denied`.
 */
export function tallyVotes(voters: number, granted: number, denied: number): VoteResult {
  const majority = Math.floor(voters / 2) + 1
  if (voters > 0 && granted >= majority) return 'won'
  return voters === 0 || voters - denied < majority ? 'lost' : 'open'
}
