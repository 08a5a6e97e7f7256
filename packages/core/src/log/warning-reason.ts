/** Tells apart the warnings that tools treat specially, so that no tool reads their texts. */

export const WARNING_REASONS = ['no-peer', 'no-leader', 'secret-mismatch', 'restored-volumes', 'other'] as const
export type WarningReason = (typeof WARNING_REASONS)[number]

/** The reason is no argument of the log call, because the logger of a program's own endpoint would print it. */
let current: WarningReason = 'other'

/** Runs `warn`, which logs one warning, and gives that warning a reason. */
export function warnWithReason(reason: WarningReason, warn: () => void): void {
  current = reason
  try {
    warn()
  } finally {
    current = 'other'
  }
}

/** Returns the reason of the warning that is being logged. */
export function currentWarningReason(): WarningReason {
  return current
}
