import { type Configuration, countDurable } from '../configuration.ts'
import type { State } from '../state.ts'

/**
 * Time after the removal of a voter during which a newly joined member may take its place at once, in ms. At other
 * times, a new member waits for `newcomerDelay` before it becomes a voter.
 */
const VACANCY_MS = 60_000

/**
 * Keeps track of how many voters the group has lost and should replace (`s.vacancy`). Called after a configuration
 * change; `before` is the previous configuration.
 *
 * Removing a voter sets `s.vacancy`. It is cleared once the group has enough voters again, including enough that keep
 * their log on disk.
 */
export function noteVacancy(s: State, before: Configuration): void {
  const count = before.voters.length
  const { configuration } = s.log
  const { length } = configuration.voters
  if (length < count) {
    const places = Math.max(3, count - 1 + (count % 2), s.vacancy?.places ?? 0)
    s.vacancy = { places, disks: Math.max(countDurable(before), s.vacancy?.disks ?? 0), left: VACANCY_MS }
  }
  if (s.vacancy !== undefined && length >= s.vacancy.places && countDurable(configuration) >= s.vacancy.disks) s.vacancy = undefined
}

export function ageVacancy(s: State, elapsed: number): void {
  if (s.vacancy === undefined) return
  s.vacancy.left -= elapsed
  if (s.vacancy.left <= 0) s.vacancy = undefined
}
