/**
 * Whether a warning says that the group contradicts a member's committed entries. Only a restored volume or a flipped bit may cause
 * that. A collection's member then merges its state, which hides the fault from the other checks.
 */
export function reportsContradiction(warning: string): boolean {
  return /has a conflicting entry at index|differs from the majority's/.test(warning)
}
