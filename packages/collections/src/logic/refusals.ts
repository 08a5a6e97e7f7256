/**
 * The texts with which members refuse a command. Never change them. To improve the wording, change the error messages
 * that callers see instead.
 *
 * The texts are sent in replies, and replies are part of the replicated state. Members of every release must therefore
 * produce the same bytes.
 *
 * The error message of `decodeCanonical` must not change either, because it is the refusal text for malformed bytes.
 */
export const REFUSALS = {
  method: 'what was sent has no method of this collection',
  arguments: (count: number): string => `what was sent has not ${count} arguments`,
  /**
   * Returns the refusal text for a value that is not a list of the expected `length`. `length` is undefined if several
   * lengths are allowed.
   */
  list: (name: string, length: number | undefined): string =>
    `what was sent as ${name} is no list${length === undefined ? '' : ` of ${length}`}`,
  integer: (name: string): string => `${name} is a whole number`,
  noBytes: 'what was sent is not of the codec of this collection',
  unreadable: 'the codec of this collection does not read it',
  otherBytes: 'its codec does not write the bytes that it has read',
  nanKey: 'NaN is equal to nothing, so it is no key',
  nanOrder: 'NaN has no order and is equal to nothing, so it is no key and no priority',
  priority: 'a priority is a number, a bigint or text',
  noNumber: 'the stored value is not a finite number',
  noSum: 'the sum is not a finite number',
  cannotGrow: (kind: string, name: string, cause: string): string => `the ${kind} ${name} cannot grow: ${cause}`,
  /** `cursor` is the name as JSON. */
  laggingCursor: (cursor: string): string =>
    `the cursor ${cursor} is over 48 MiB behind; run its consumer, remove the cursor with seek(${cursor}, undefined), or set retention.bytes to drop old entries regardless`,
} as const
