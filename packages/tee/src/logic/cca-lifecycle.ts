/** True for platforms in the state "secured" (0x30xx): not in development, recovery or debugging. */
export function isSecured(lifecycle: number): boolean {
  return lifecycle >> 8 === 0x30
}
