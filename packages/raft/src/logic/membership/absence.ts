import type { PeerId } from '@mosaik/core'
import { isVoter, sameMember, type Voter, voterOf } from '../configuration.ts'
import type { AbsenceReport, AbsencesMessage } from '../messages.ts'
import type { Absence, Peer } from '../peer.ts'
import type { State } from '../state.ts'
import type { MemberId } from '../types.ts'
import { STAMPS_VERSION } from '../versions.ts'

/**
 * Updates the start time of each missing voter's absence, from this member's observations and its peers' reports. A
 * voter is missing if this member has no bond with it.
 */
export function noteAbsences(s: State): void {
  forgetFormerVoters(s)
  for (const voter of s.log.configuration.voters) {
    const peer = s.peers.get(voter.peerId)
    if (voter.peerId === s.options.me.peerId || sameMember(peer?.id, voter)) continue
    const absence = absenceOf(s, voter)
    // The voter is gone for good if its node has come back as a new incarnation, that is, without the voter's log. A
    // connection to a different incarnation proves this only if it was active after the voter went missing. Otherwise
    // it may be a dead connection to an earlier incarnation.
    if (peer !== undefined && (peer.since >= absence.notedAt || peer.lastContactAt > absence.notedAt)) prove(s, absence)
    for (const { reports } of s.peers.values()) {
      const report = reports.get(voter.peerId)
      if (report?.incarnation !== voter.incarnation) continue
      // Date the absence from the most recent contact that any member had with the voter.
      absence.since = absence.isWitnessed ? Math.max(absence.since, report.since) : report.since
      if (!absence.isWitnessed) s.mustSendAbsences = true
      absence.isWitnessed = true
      if (report.isForGood) prove(s, absence)
    }
  }
}

export function forgetFormerVoters({ absences, log }: State): void {
  for (const [peerId, { incarnation }] of absences) if (!isVoter(log.configuration, { peerId, incarnation })) absences.delete(peerId)
}

function absenceOf(s: State, { peerId, incarnation }: Voter): Absence {
  let absence = s.absences.get(peerId)
  if (absence?.incarnation !== incarnation) {
    absence = { incarnation, notedAt: s.now, since: s.now, isWitnessed: false, isForGood: false, hasLeft: false }
    s.absences.set(peerId, absence)
  }
  return absence
}

function prove(s: State, absence: Absence): void {
  if (!absence.isForGood) s.mustSendAbsences = true
  absence.isForGood = true
}

/** Records that this member has lost contact with `member`. Returns the absence record if `member` is a voter. */
export function witnessAbsence(s: State, member: MemberId): Absence | undefined {
  const voter = voterOf(s.log.configuration, member.peerId)
  if (voter?.incarnation !== member.incarnation) return undefined
  const absence = absenceOf(s, voter)
  absence.isWitnessed = true
  s.mustSendAbsences = true
  return absence
}

/** Clears the absence of a member that is now bonded, whatever other members have reported. */
export function forgetAbsence(s: State, member: MemberId): void {
  if (s.absences.get(member.peerId)?.incarnation !== member.incarnation) return
  s.absences.delete(member.peerId)
  s.mustSendAbsences = true
}

export function sendAbsences(s: State, to: PeerId): void {
  if ((s.peers.get(to)?.version ?? 0) < STAMPS_VERSION) return
  const voters: AbsenceReport[] = []
  for (const [peerId, { incarnation, since, isWitnessed, isForGood }] of s.absences) {
    if (isWitnessed || isForGood) voters.push({ peerId, incarnation, silence: Math.floor(s.now - since), isForGood })
  }
  s.out.send(to, { type: 'absences', voters }, 'nothing')
}

/**
 * Stores a peer's reports about absent voters, replacing that peer's earlier reports. The reports are stored with the
 * peer that sent them, because a new member may not know yet who the voters are.
 */
export function onAbsences(s: State, peer: Peer, { voters }: AbsencesMessage): void {
  peer.reports.clear()
  for (const { peerId, incarnation, silence, isForGood } of voters)
    peer.reports.set(peerId, { incarnation, since: s.now - silence, isForGood })
  noteAbsences(s)
}
