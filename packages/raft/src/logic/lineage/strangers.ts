/**
 * A collection's volume can be left over from an earlier life of its service. Its state would overwrite newer values in a merge, and
 * no rule can tell which side is the old one. So a member without a leader stays apart from a lineage that is a *stranger* to its own.
 */
import type { State } from '../state.ts'
import { forkPolicyOf } from './fork-policy.ts'
import type { LineageContents, LineageSummary } from './lineage.ts'
import { contentsOf } from './summary.ts'

/** Whether this is a collection's member on disk with `replicas`. */
export function avoidsStrangers(s: Readonly<State>): boolean {
  const { options } = s
  return forkPolicyOf(s) === 'merge' && options.replicas !== undefined && options.durable && options.isVisitor !== true
}

/** Describes the log of a member that avoids strangers, and counts no writes if its state is blank. */
export function writesOf(s: Readonly<State>): LineageContents | undefined {
  const contents = avoidsStrangers(s) ? contentsOf(s) : undefined
  const { blankAt = -1 } = s.holdings ?? {}
  const isBlank = blankAt >= s.log.base.index && s.log.commandsUpTo(blankAt) === contents?.commands
  return isBlank ? { ...contents, commands: 0, lastCommand: 0, took: [] } : contents
}

/** Whether this member must not join `other`: that lineage is on disks, both have writes, and they have no common past. */
export function isStranger(s: Readonly<State>, other: LineageSummary): boolean {
  const own = writesOf(s)
  return own !== undefined && other.durable && hasWrites(own) && hasWrites(other) && pastOf(own).isDisjointFrom(pastOf(other))
}

/** A merge brings data without a command. */
function hasWrites({ commands, took }: LineageSummary): boolean {
  return commands > 0 || took.length > 0
}

function pastOf({ id, ancestors, took }: LineageSummary): Set<string> {
  return new Set([id, ...ancestors, ...took])
}
