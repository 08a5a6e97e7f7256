/** Returns the value of an environment variable, or undefined if it is unset or empty. */
export function systemVariable(name: string): string | undefined {
  return process.env[name] || undefined
}

/** Returns all environment variables, including empty ones. */
export function systemEnvironment(): Readonly<Record<string, string | undefined>> {
  return process.env
}
