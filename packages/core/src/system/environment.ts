/**
 * Returns the value of an environment variable, or undefined if it is unset or empty.
 *
 * @category Internal
 */
export function systemVariable(name: string): string | undefined {
  return process.env[name] || undefined
}

/**
 * Returns all environment variables, including empty ones.
 *
 * @category Internal
 */
export function systemEnvironment(): Readonly<Record<string, string | undefined>> {
  return process.env
}
