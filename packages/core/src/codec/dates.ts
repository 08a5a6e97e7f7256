// A lint rule forbids `Date`, so that no code reads the real time. This file is exempt: it only converts Date values in
// user data.
// oxlint-disable-next-line no-restricted-globals
const Moment = Date

/** Copies a Date, which may come from another JavaScript realm (such as `node:vm`), into this realm. */
export function copyOfDate(date: Date): Date {
  return new Moment(Moment.prototype.getTime.call(date))
}

/**
 * Returns a Date's milliseconds since the epoch, or NaN if it is invalid. Returns undefined if `value` is not a Date of
 * this realm.
 */
export function millisecondsOfDate(value: object): number | undefined {
  return value instanceof Moment ? value.getTime() : undefined
}

/** The prototype of this realm's Dates. */
export const DATE_PROTOTYPE: { getTime(): number } = Moment.prototype

/** Returns the Date that is nearest to `seconds` since the epoch. It is invalid if no Date is that early or late. */
export function nearestDate(seconds: number): Date {
  return new Moment(Math.round(seconds * 1000))
}

/** Returns the Date whose time divided by 1000 is exactly `seconds`, or undefined if there is none. */
export function dateOfSeconds(seconds: number): Date | undefined {
  const near = Math.round(seconds * 1000)
  // The date's time was divided by 1000 to get `seconds`. Floating-point rounding may make `near` differ from that time
  // by one millisecond, so try both neighbours too.
  for (const time of [near, near - 1, near + 1]) {
    const date = new Moment(time)
    if (time / 1000 === seconds && !Number.isNaN(date.getTime())) return date
  }
  return undefined
}
