import { sendHello } from '../hello.ts'
import { isVoterPeer, type State } from '../state.ts'

// This file finds a member that has the log, but applies it more slowly than a voter does. The commit index cannot show that,
// because a backlog that all members share leaves none of them behind. So a member with a backlog asks for the voters' applied indexes.

/** Time between two checks, and the age from which unapplied entries are a backlog, ms. */
const CHECK_MS = 1_000
/** Time behind a voter from which a member is late, and below which it is current again, ms. */
const BEHIND_MS = { late: 10_000, current: 5_000 }

export function checkApplyLag(s: State): void {
  const lag = s.applyLag
  if (lag === undefined || s.applied >= lag.checked.index) {
    s.applyLag = { checked: { at: s.uptime, index: s.commit }, marks: [], isLate: false }
    return
  }
  const voters = [...s.peers.values()].filter((peer) => isVoterPeer(s, peer) && peer.introduction?.lineage === s.lineage?.id)
  if (s.uptime - lag.checked.at >= CHECK_MS) {
    lag.checked = { at: s.uptime, index: s.commit }
    for (const { id } of voters) sendHello(s, id.peerId, { asksApplied: true })
  }
  const furthest = Math.max(0, ...voters.map(({ applied }) => applied))
  const marks = lag.marks.filter(({ index }) => index > s.applied && index <= furthest)
  if (furthest > (marks.at(-1)?.index ?? s.applied)) marks.push({ at: s.uptime, index: furthest })
  const overdue = marks.findLastIndex(({ at }) => s.uptime - at > (lag.isLate ? BEHIND_MS.current : BEHIND_MS.late))
  if (overdue >= 0 && !lag.isLate) s.out.emit({ type: 'applies-slowly', entries: furthest - s.applied })
  lag.isLate = overdue >= 0
  lag.marks = marks.slice(Math.max(0, overdue))
}

export function explainApplyLag({ applyLag, applied, commit }: Readonly<State>): string | undefined {
  if (applyLag?.isLate !== true || applied >= commit) return undefined
  return `this member is ${commit - applied} log entries behind, because it applies them more slowly than another member`
}
