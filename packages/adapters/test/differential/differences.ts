import { read } from '../../../../tools/test/workspace.ts'

const rows = read('docs/reference/adapters.md').matchAll(/^\| (.+?) \| (.+?) \| .+ \| .+ \|$/gm)
const listed = new Set(Array.from(rows, ([, adapter, subject]) => `${adapter}: ${subject}`.replaceAll('`', '')))

/**
 * Returns whether the manual lists a difference, by the first two cells of its row without backticks. A test may
 * tolerate a difference only under this condition, so that it fails when the row is missing.
 */
export function isIntended(adapter: string, subject: string): boolean {
  return listed.has(`${adapter}: ${subject}`)
}
