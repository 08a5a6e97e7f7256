// A member's age is part of its incarnation id, as the time is part of a UUID of version 7. The id is stored with the
// log and named in each configuration, so a member on disk keeps its age across restarts, and every release carries it.
// Wrong clocks can only misorder the members' claims to a seat.

/** The first byte of an id that has a time. Ids of releases up to 0.6 are random. */
const DATED = 'a9'
const TIME_DIGITS = 10
/** The unit of the time in an id, in ms. */
const STEP_MS = 10

/** Returns the wall-clock time at which a member first joined its group, in ms. A member of an earlier release has 0. */
export function joinTimeOf(incarnation: string): number {
  return incarnation.startsWith(DATED) ? STEP_MS * Number.parseInt(incarnation.slice(DATED.length, DATED.length + TIME_DIGITS), 16) : 0
}

/**
 * Returns an incarnation id, given the wall-clock time and at least four random hex digits. A member that replaces its
 * `previous` incarnation keeps its age. Its time rises by one step, so that its ids never repeat.
 */
export function newIncarnation(now: number, random: string, previous?: string): string {
  const steps = previous === undefined ? Math.max(0, Math.floor(now / STEP_MS)) : joinTimeOf(previous) / STEP_MS + 1
  return `${DATED}${(steps % 16 ** TIME_DIGITS).toString(16).padStart(TIME_DIGITS, '0')}${random.slice(0, 4)}`
}
