import { Alarm } from '@mosaik/core/internal'
import type { LocksState } from '../../kinds/locks/state.ts'
import { advanceGate, type GateEvent, type GateFacts, type GateState, initialGateState } from '../logic/gate.ts'
import { wallTime } from './lease-keeper.ts'
import type { MemberCopy } from '../local-copy.ts'
import { listenToNotes, sendNote } from './time-notes.ts'

const DECIDE_TIMEOUT_MS = 1_000

type GateCopy = MemberCopy<Pick<LocksState, 'gate'>>

/** Runs the gate of standalone Locks, or of all Locks of a database, as `logic/gate.ts` decides. */
export function driveGate(replica: GateCopy): void {
  const { clock, group } = replica
  let state: Readonly<GateState> = initialGateState(clock.monotonic())
  const alarm = new Alarm(clock, replica.signal, () => advance({ type: 'alarm' }))
  const replied = (): void => advance({ type: 'reply' })
  const advance = (event: GateEvent): void => {
    const { state: next, wakeAt, send } = advanceGate(state, factsOf(replica), event)
    state = next
    alarm.ringBy(wakeAt)
    if (send === undefined) return
    const { term, lineage = '', leader } = group
    if (send === 'gate-was-open') return sendNote(replica, leader === undefined ? [] : [leader], { type: send, lineage, term })
    replica.execute('~gate', [term, lineage, send === 'open', wallTime(clock)], { timeout: DECIDE_TIMEOUT_MS }).then(replied, replied)
  }
  replica.listen(() => advance({ type: 'change' }))
  listenToNotes(replica, (_, note) => note.type === 'gate-was-open' && advance(note))
}

function factsOf({ clock, group, machine, isOnline, isLeading }: GateCopy): GateFacts {
  return {
    now: clock.monotonic(),
    isOnline,
    isLeading,
    hasLeader: group.leader !== undefined,
    term: group.term,
    lineage: group.lineage,
    quorum: group.quorum,
    heartbeatInterval: group.leadership.heartbeatInterval,
    gate: machine.state.gate,
    quorumSilence: () => group.leadership.quorumSilence(),
    longestLease: () => machine.time?.leases.values().reduce((longest, { timeout }) => Math.max(longest, timeout), 0) ?? 0,
    situation: () => group.leadership.situation(),
  }
}
