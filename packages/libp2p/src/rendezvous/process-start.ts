import { readFileSync } from 'node:fs'
import { isOutOfResources } from '../logic/system-error.ts'

/**
 * When a process of this user began, in a form that only compares, so that it is told from a later one with the same id.
 * Undefined when it has ended. Only Linux has it at hand; elsewhere all begin alike.
 * Throws when this process is out of file descriptors or memory, so that a live process is not taken for an ended one.
 */
export function startOf(pid: number): string | undefined {
  try {
    process.kill(pid, 0)
  } catch {
    return undefined // or it is another user's, and not the one that is meant
  }
  try {
    // The name comes first, in parentheses, and may contain anything. Then the state, and 19 fields on the start.
    const fields = readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ').at(-1)?.split(' ') ?? []
    return fields[0] === 'Z' ? undefined : fields[19]
  } catch (error) {
    if (isOutOfResources(error)) throw error
    return 'once'
  }
}
