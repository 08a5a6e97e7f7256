import { plural } from '../terminal/units.ts'
import { describeSide, ENDING_A_CONFLICT, groupAdvice, isCritical, needsAttention } from './advice.ts'
import type { Finding, GroupState } from './types.ts'

const check = 'groups'
const TROUBLES: Readonly<Record<GroupState['health'], string>> = {
  ok: 'has two lineages',
  'at-risk': 'cannot afford to lose a voter',
  full: 'refuses new data',
  failed: 'has failed',
  stopped: 'has stopped',
  unknown: 'could not be checked',
  unopened: 'is not open',
}

/** Returns what `doctor` says of the groups. Those whose members keep their reports back share one warning. */
export function groupFindings(all: readonly GroupState[], now: number): readonly Finding[] {
  const { withheld = [], ailing = [] } = Object.groupBy(all.filter(needsAttention), (group) =>
    group.health === 'unknown' && !isCritical(group) ? 'withheld' : 'ailing',
  )
  const findings = ailing.flatMap((group) => findingsOf(group, now))
  if (withheld[0] !== undefined) {
    const text = `${plural(all.length, 'group')}, ${withheld.length} not checked because no member has reported on ${withheld.length === 1 ? 'it' : 'them'}`
    findings.push({ check, verdict: 'warning', text, help: groupAdvice(withheld[0], now).join(' ') })
  }
  if (findings.length > 0 || all.length === 0) return findings
  return [{ check, verdict: 'ok', text: `${plural(all.length, 'group')}, each may lose a voter` }]
}

function findingsOf(group: GroupState, now: number): readonly Finding[] {
  const { id, name = id.slice(0, 10), health, voters, conflict } = group
  if (conflict !== undefined)
    return conflict.map((side, i) => ({
      check,
      verdict: 'problem',
      text: `${name} is in conflict: ${describeSide(side)}`,
      ...(i === conflict.length - 1 && { help: ENDING_A_CONFLICT }),
    }))
  const help = groupAdvice(group, now).join(' ')
  const votes = voters.total === 0 ? '' : `: ${voters.up} of ${voters.total} voters up`
  return [
    {
      check,
      verdict: isCritical(group) ? 'problem' : 'warning',
      text: `${name} ${TROUBLES[health]}${votes}`,
      ...(help !== '' && { help }),
    },
  ]
}
