/**
 * Returns true if an Arm CCA platform's lifecycle state is "secured" (0x30xx), rather than development, recovery or
 * debugging.
 */
export function isSecured(lifecycle: number): boolean {
  return lifecycle >> 8 === 0x30
}
