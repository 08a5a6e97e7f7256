/**
 * Returns whether the tests named `title` can run. `missing` says what this machine lacks for them, if anything.
 * A missing prerequisite is an error in CI. Elsewhere the caller skips the tests, and the output says why.
 */
export function canRun(title: string, missing: string | undefined): boolean {
  if (missing === undefined) return true
  if (process.env['CI']) throw new Error(`"${title}" cannot run, and CI skips no test: ${missing}`)
  process.stderr.write(`skipped "${title}": ${missing}\n`)
  return false
}
