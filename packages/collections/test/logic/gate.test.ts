import { expect, it } from 'vitest'
import { advanceGate, type GateEvent, type GateFacts, initialGateState } from '../../src/host/logic/gate.ts'

/** At a time in ms, the facts that change, and the event. The default event is `change`. */
type Step = readonly [now: number, facts?: Partial<GateFacts>, event?: GateEvent]

const gate = (term: number, isOpen: boolean, lineage = 'a'): Partial<GateFacts> => ({ gate: { term, lineage, isOpen } })
const disks = (more = {}): Partial<GateFacts> => ({
  situation: () => ({ isOnDisks: true, isChild: false, seesOtherLineage: false, ...more }),
})
const note = (term: number, lineage = 'a'): GateEvent => ({ type: 'gate-was-open', lineage, term })
const [ALARM, REPLY] = [{ type: 'alarm' }, { type: 'reply' }] as const
const [OFFLINE, FOLLOWING, LEADING] = [
  { isOnline: false, isLeading: false },
  { isOnline: true, isLeading: false },
  { isOnline: true, isLeading: true },
]
/** The alarms of a member that keeps hearing a quorum. */
const alarms = (from: number, to: number): Step[] =>
  Array.from({ length: (to - from) / 1_000 + 1 }, (_, i) => [from + 1_000 * i, {}, ALARM])

/** Returns the outcome of the last step. The member begins as the leader of term 2, with a quorum of 2, in memory. */
function play(steps: readonly Step[]): readonly [send: string | undefined, wakeAt: number] {
  let facts: GateFacts = {
    ...LEADING,
    now: 0,
    hasLeader: true,
    term: 2,
    lineage: 'a',
    quorum: 2,
    heartbeatInterval: 500,
    gate: { term: 0, lineage: '', isOpen: false },
    quorumSilence: () => 0,
    longestLease: () => 5_000,
    situation: () => ({ isOnDisks: false, isChild: false, seesOtherLineage: false }),
  }
  let step: ReturnType<typeof advanceGate> = { state: initialGateState(0), wakeAt: Infinity }
  for (const [now, changes, event = { type: 'change' } as const] of steps) {
    facts = { ...facts, ...changes, now }
    step = advanceGate(Object.freeze(step.state), facts, event)
  }
  return [step.send, step.wakeAt]
}

const IN_PARENT: Step[] = [
  [0, { quorum: 1, ...gate(2, true) }],
  [1_000, OFFLINE],
]
const CHILD = { ...LEADING, lineage: 'b', term: 3 }
const SAW_OPEN: Step = [0, { ...FOLLOWING, ...gate(2, true) }]
const CLOSED: Step = [0, gate(2, false)]

// prettier-ignore
it.each<[string, Step[], string | undefined, number]>([
  ['without a quorum, the first leader opens at once', [[0, { quorum: 1 }]], 'open', Infinity],
  ['a decision that the log has is not sent', [[0, { quorum: 1, ...gate(2, true) }]], undefined, Infinity],
  ['a child waits for the longest lease since it left its parent', [...IN_PARENT, [4_000, CHILD]], 'close', 6_000],
  ['a child opens after that lease', [...IN_PARENT, [6_000, CHILD]], 'open', Infinity],
  ['a child waits at most 20 s', [...IN_PARENT, [4_000, { ...CHILD, longestLease: () => 60_000 }]], 'close', 21_000],

  ['one decision is in flight at a time', [[0, { quorum: 1 }], [10]], undefined, Infinity],
  ['the leader pauses after a reply', [[0, { quorum: 1 }], [10, {}, REPLY]], undefined, 60],
  ['a lost decision is sent again', [[0, { quorum: 1 }], [10, {}, REPLY], [60, {}, ALARM]], 'open', Infinity],

  ['with a quorum, the first leader closes', [[0]], 'close', 1_000],
  ['it still waits just before 20 s', [CLOSED, ...alarms(1_000, 19_000), [19_999]], undefined, 20_000],
  ['it opens after 20 s', [CLOSED, ...alarms(1_000, 20_000)], 'open', 21_000],
  ['a short interruption does not restart the wait', [CLOSED, [1, OFFLINE], [3_000, LEADING], ...alarms(4_000, 20_000)], 'open', 21_000],
  ['an interruption of 3 s does', [CLOSED, [1, OFFLINE], [3_001, LEADING], ...alarms(4_000, 23_000)], undefined, 23_001],

  ['a new leader that saw the gate open does not wait', [SAW_OPEN, [16_999, { ...LEADING, term: 3 }]], 'open', 17_999],
  ['it waits after a long absence', [SAW_OPEN, [1, OFFLINE], [17_000, { ...LEADING, term: 3 }]], 'close', 18_000],
  ['slow heartbeats lengthen that absence', [SAW_OPEN, [17_000, { ...LEADING, term: 3, heartbeatInterval: 6_000 }]], 'open', 18_000],
  ['it waits in another lineage', [SAW_OPEN, [100, CHILD]], 'close', 1_100],
  ['it waits if the gate was closed again in that term', [SAW_OPEN, [50, gate(2, false)], [100, { ...LEADING, term: 3 }]], 'close', 1_100],
  ['an open gate from before its first term proves nothing', [[0, gate(1, true)]], 'close', 1_000],
  ['a leader that has stalled closes, although it hears a quorum again', [[0, gate(2, true)], [17_000, {}, ALARM]], 'close', 18_000],
  ['it does not trust its own open gate afterwards', [[0, gate(2, true)], [17_000, {}, ALARM], [17_010, {}, REPLY], [17_060]], 'close', 18_060],
  ['a silent quorum is an absence', [[0, gate(2, true)], [16_000, { quorumSilence: () => 16_000 }, ALARM], [17_000]], 'close', 18_000],

  ['a leader on disks skips the wait', [[0, disks()]], 'open', 1_000],
  ['not beside another lineage', [[0, disks({ seesOtherLineage: true })]], 'close', 1_000],
  ['not in a new child', [[0, disks({ isChild: true })]], 'close', 1_000],
  ['not once a wait has begun', [[0, { ...disks(), ...gate(1, false) }]], 'close', 1_000],
  ['it closes if a lineage appears within 20 s', [[0, disks()], [10, gate(2, true), REPLY], [500, disks({ seesOtherLineage: true })]], 'close', 1_500],

  ['a follower that saw the gate open tells a leader that closes it', [SAW_OPEN, [100, { term: 3, ...gate(3, false) }]], 'gate-was-open', 1_100],
  ['it tells it once', [SAW_OPEN, [100, { term: 3, ...gate(3, false) }], [200]], undefined, 1_200],
  ['another follower says nothing', [[0, { ...FOLLOWING, ...gate(2, false) }]], undefined, 1_000],
  ['the note opens the gate', [CLOSED, [100, {}, note(2)]], 'open', 1_100],
  ['a note for another term does not', [CLOSED, [100, {}, note(1)]], undefined, Infinity],
  ['nor one for another lineage', [CLOSED, [100, {}, note(2, 'b')]], undefined, Infinity],
  ['nor one that arrives after a stall', [CLOSED, [17_000, {}, note(2)]], undefined, Infinity],
])('%s', (_, steps, send, wakeAt) => {
  expect(play(steps)).toEqual([send, wakeAt])
})
