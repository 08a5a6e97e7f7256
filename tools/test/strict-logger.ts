function warn(...parts: unknown[]): void {
  if (parts.some((part) => typeof part === 'string' && part.includes('has no option'))) console.warn(...parts)
}

/** Fails the test, through `setup.ts`, if it passes an option that does not exist. Tests are not type-checked. */
export const strictLogger = { debug() {}, info() {}, warn, error() {} }
