const SIGNS = [
  'has a conflicting entry at index',
  'have committed different entries',
  "differs from the majority's",
  'log lacks entries that this client has seen, up to',
]

/**
 * Whether a warning says that the group contradicts a member's committed entries, or what a client has seen. Only a restored volume or
 * a flipped bit may cause that. A collection's member then merges its state, and a client reloads, which hides the fault from the other checks.
 */
export function reportsContradiction(warning: string): boolean {
  return SIGNS.some((sign) => warning.includes(sign))
}
