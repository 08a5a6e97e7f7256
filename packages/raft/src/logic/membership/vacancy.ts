import { type Configuration, countDurable } from '../configuration.ts'
import type { State } from '../state.ts'

/**
 * Time in ms for which a removed voter's seat counts as vacant. During that time, a newly joined member may take the
 * seat without waiting for `newcomerDelay`.
 */
const VACANCY_MS = 60_000

/**
 * Updates the record of vacant voter seats after a configuration change. `before` is the previous configuration.
 * Removing a voter leaves a seat vacant, and the record is cleared once all seats are filled again.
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

/**
 * Returns the newly joined members (`newcomers`) that may become voters at once, because a voter has recently been
 * removed. Learners that have been present for longer (`stayed`) have priority. Only a member with a durable store may
 * replace a voter that had one.
 */
export function fillVacancy<T extends { readonly durable: boolean }>(s: State, stayed: readonly T[], newcomers: readonly T[]): T[] {
  if (s.vacancy === undefined) return []
  const { places, disks } = s.vacancy
  const taken = [...s.log.configuration.voters, ...stayed]
  let onDisk = taken.filter(({ durable }) => durable).length
  let inMemory = taken.length - onDisk
  return newcomers.filter(({ durable }) => {
    if (inMemory + Math.max(onDisk, disks) >= places && !(durable && onDisk < disks)) return false
    if (durable) onDisk++
    else inMemory++
    return true
  })
}
