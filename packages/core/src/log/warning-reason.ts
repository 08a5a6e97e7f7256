/** Tells apart the warnings that tools treat specially, so that no tool reads their texts. */

export const WARNING_REASONS = ['no-peer', 'no-leader', 'secret-mismatch', 'restored-volumes', 'other'] as const
export type WarningReason = (typeof WARNING_REASONS)[number]

class ReasonMark {
  readonly reason: WarningReason

  constructor(reason: WarningReason) {
    this.reason = reason
  }
}

/** Gives a warning a reason. Pass the result as the last argument of a call of the endpoint's logger, which does not log it. */
export function warningReason(reason: WarningReason): object {
  return new ReasonMark(reason)
}

/** Returns the reason of a log call, and its other arguments. */
export function splitReason(args: readonly unknown[]): { readonly reason: WarningReason; readonly rest: readonly unknown[] } {
  const last = args.at(-1)
  return last instanceof ReasonMark ? { reason: last.reason, rest: args.slice(0, -1) } : { reason: 'other', rest: args }
}
