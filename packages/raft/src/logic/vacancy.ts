import { disksOf } from './configuration.ts'
import type { Configuration } from './configuration.ts'
import type { State } from './state.ts'

/** How long a vacated place may be filled without `newcomerDelay`, ms. */
const VACANCY_MS = 60_000

/** The voters as they were before recent removals. Every member tracks this, since any of them may be the next leader. */
export interface Vacancy {
  /** Number of voters to restore: odd, and at least three. */
  readonly places: number
  /** Places that were held by durable voters. */
  readonly disks: number
  /** Time left, ms. Counted in real time, since ticked time slows down in an idle group. */
  left: number
}

/** Opens or closes the vacancy after the log's newest configuration has replaced `before`. */
export function noteVacancy(s: State, before: Configuration): void {
  const count = before.voters.length
  const { length } = s.log.configuration.voters
  if (length < count) {
    const places = Math.max(3, count - 1 + (count % 2), s.vacancy?.places ?? 0)
    s.vacancy = { places, disks: Math.max(disksOf(before), s.vacancy?.disks ?? 0), left: VACANCY_MS }
  }
  if (s.vacancy !== undefined && length >= s.vacancy.places) s.vacancy = undefined
}

export function ageVacancy(s: State, elapsed: number): void {
  if (s.vacancy === undefined) return
  s.vacancy.left -= elapsed
  if (s.vacancy.left <= 0) s.vacancy = undefined
}

/** Those of `newcomers`, in order, for which a place is vacant after `stayed` have theirs. A member in memory never takes the place of a disk. */
export function fillVacancy<T extends { readonly durable: boolean }>(s: State, stayed: readonly T[], newcomers: readonly T[]): T[] {
  if (s.vacancy === undefined) return []
  const taken = [...s.log.configuration.voters, ...stayed]
  let places = s.vacancy.places - taken.length
  let inMemory = s.vacancy.places - s.vacancy.disks - taken.filter(({ durable }) => !durable).length
  return newcomers.filter(({ durable }) => places > 0 && (durable || inMemory-- > 0) && places-- > 0)
}
