import { expect, test } from 'vitest'
import { advanceReadiness, expectsJoiners, foundsBesideOthers, NOT_READY, whyNotReady } from '../../src/logic/lineage/readiness.ts'

const TIMEOUT = 1_000
const of = (lineage) => ({ introduction: { lineage, committed: { index: 0 } } })
const OURS = of('ours')
const OTHER = of('other')
const WAITING = { ...OURS, mayLackWrites: true }
const SILENT = {}
const X = [{ peerId: 'x', isAdmitted: true }]
const STRANGER = [{ peerId: 'x', isAdmitted: false }]

/** A follower of `a` that has applied the whole log. `start` is the first index of the current term. */
const FOLLOWER = {
  now: 0,
  leader: 'a',
  term: 1,
  start: 1,
  last: 5,
  applied: 5,
  peers: { a: OURS },
  refused: [],
  unbonded: [],
  isHandingOver: false,
  outsiders: () => 0,
  misfit: () => undefined,
}

function stateOf({ leader, term, start, last, applied, peers, refused }) {
  return {
    leader,
    term,
    applied,
    commit: applied,
    lineage: { id: 'ours' },
    leading: leader === 'me' ? { start } : undefined,
    log: { configuration: { voters: [] }, lastIndex: last, termAt: (index) => (index >= start ? term : term - 1) },
    peers: new Map(Object.entries(peers)),
    bootstrap: {},
    refused: new Set(refused),
    options: { limits: {}, quorum: 1, timing: { electionTimeout: TIMEOUT } },
  }
}

// Each step changes some facts, and gives the phase, a part of the reason, and what the member then tells others.
// prettier-ignore
const TABLE = {
  'later writes do not move the target': [
    [{ applied: 3 }, 'behind', 'applied 3 of 5'],
    [{ applied: 5, last: 9 }, 'ready'],
  ],
  'a truncated log lowers the target': [
    [{ last: 9 }, 'behind', 'applied 5 of 9'],
    [{ last: 5 }, 'ready'],
  ],
  'a member that loses its leader must apply an entry of the next term': [
    [{}, 'ready'],
    [{ leader: undefined }, 'behind', ''],
    [{ leader: 'a', term: 2, start: 6 }, 'behind', 'applied 5'],
    [{ last: 6, applied: 6 }, 'ready'],
  ],
  'a new member waits while a peer moves, hands over, and until the merge is applied': [
    [{ peers: { a: OURS, x: OTHER } }, 'merging', 'waiting for x'],
    [{ peers: { a: OURS }, now: 900 }, 'merging', 'waiting for x'],
    [{ peers: { a: OURS, x: SILENT } }, 'merging', 'waiting for x'],
    [{ peers: { a: OURS, x: WAITING }, now: 5_000 }, 'merging', 'waiting for x'],
    [{ peers: { a: OURS, x: OURS }, last: 9 }, 'merging', 'applied 5 of 9'],
    [{ applied: 9, last: 12 }, 'ready'],
  ],
  'a peer that vanishes is awaited for an election timeout, not counting time without a leader': [
    [{ peers: { a: OURS, x: OTHER } }, 'merging', 'waiting for x'],
    [{ peers: { a: OURS }, leader: undefined, now: 3_000 }, 'behind', ''],
    [{ leader: 'a', now: 3_999 }, 'merging', 'waiting for x'],
    [{ now: 4_000 }, 'ready'],
  ],
  'a member catches up under writes while it and a peer both hand over': [
    [{ peers: { a: OURS, x: WAITING }, isHandingOver: true, applied: 3 }, 'behind', 'applied 3'],
    [{ applied: 5, last: 9 }, 'merging', 'waiting for x'],
    [{ applied: 9, peers: { a: OURS, x: OURS } }, 'merging', ''],
    [{ isHandingOver: false }, 'ready'],
  ],
  'a member that has been ready ignores merges, also after an election': [
    [{}, 'ready'],
    [{ leader: undefined, peers: { a: WAITING, x: OTHER } }, 'behind', ''],
    [{ leader: 'a' }, 'ready'],
  ],
  'a ready leader keeps track of the members that move to it': [
    [{ leader: 'me' }, 'ready'],
    [{ peers: { a: OURS, x: OTHER } }, 'ready', undefined, 'expects'],
    [{ peers: { a: OURS }, now: 900 }, 'ready', undefined, 'expects'],
    [{ peers: { a: OURS, x: WAITING } }, 'ready'],
  ],
  'a follower does not wait for members that it has not met': [[{ unbonded: X, refused: ['y'] }, 'ready']],
  'a founder waits until such a member has named its lineage': [
    [{ leader: 'me', unbonded: X }, 'merging', 'connect or merge with x', 'founds'],
    [{ unbonded: [], peers: { a: OURS, x: SILENT } }, 'merging', 'waiting for x', 'founds'],
    [{ peers: { a: OURS, x: OURS } }, 'ready'],
  ],
  'a founder waits for a refused member': [[{ leader: 'me', refused: ['x'] }, 'merging', 'upgrade it one release at a time', 'founds']],
  'a member that is alone does not wait for a node without a ticket': [[{ leader: 'me', unbonded: STRANGER, peers: {} }, 'ready']],
  'the next leader inherits the wait of a founder': [
    [{ peers: { a: WAITING }, unbonded: X }, 'merging', 'waiting for a'],
    [{ peers: { b: OURS }, leader: 'me', term: 2, start: 5, now: 5_000 }, 'merging', 'connect or merge with x', 'founds'],
  ],
  'a follower gives that leader time to say so': [
    [{ peers: { a: WAITING, b: OURS } }, 'merging', 'waiting for a'],
    [{ peers: { a: OURS, b: OURS }, leader: 'b', term: 2, start: 5 }, 'merging', 'waiting for b'],
    [{ now: 999 }, 'merging', 'waiting for b'],
    [{ now: 1_000 }, 'ready'],
  ],
}

test.each(Object.entries(TABLE))('%s', (_, steps) => {
  let facts = FOLLOWER
  let readiness = NOT_READY
  for (const [i, [change, phase, reason, tells]] of steps.entries()) {
    facts = { ...facts, ...change }
    const state = stateOf(facts)
    const before = readiness
    const copy = structuredClone(before)
    readiness = advanceReadiness(before, state, facts)
    expect(before).toEqual(copy)
    expect(
      [readiness.phase, whyNotReady(readiness, state), foundsBesideOthers(readiness, state), expectsJoiners(readiness, state)],
      `step ${i}`,
    ).toEqual([phase, reason === undefined ? undefined : expect.stringContaining(reason), tells === 'founds', tells === 'expects'])
  }
})
