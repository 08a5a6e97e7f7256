import type { Refuse } from './refusal.ts'

/**
 * Alternative sets of expected measurement register values. A guest must match one of the sets. If undefined, any guest
 * is accepted.
 */
export type CheckedCriteria = readonly Readonly<Record<string, string>>[] | undefined

/**
 * Refuses a guest whose measurement registers match none of the criteria, with the reason `wrong-measurement`. The
 * message names one register that differs.
 */
export function checkMeasurements(measurements: Readonly<Record<string, string>>, criteria: CheckedCriteria, refuse: Refuse): void {
  if (criteria === undefined) return
  const misses = criteria.map((one) => Object.keys(one).filter((register) => one[register] !== measurements[register]))
  const least = misses.toSorted((a, b) => a.length - b.length)[0] ?? []
  const register = least[0]
  if (register === undefined) return
  const expected = criteria.map((one) => one[register]).filter((value) => value !== undefined)
  refuse(
    'wrong-measurement',
    `the guest's measurement ${register} is ${measurements[register]}, expected ${[...new Set(expected)].join(' or ')}`,
  )
}
