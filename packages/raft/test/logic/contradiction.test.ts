/** A member meets a leader that volumes from older copies have elected. */
import { describe, expect, test } from 'vitest'
import { commandOf } from './cluster-parts.ts'
import { History, LoneMember } from './lone-member.ts'

/** What the volumes had when they were copied. Its commands are at the indexes 2 and 3. */
const copied = History.founded('the log', 'ABC').commands(2)
const mark = { kind: 'snapshot-mark' }
const others = (history, count) => (count === 0 ? history : others(history.with(commandOf(`other ${count}`)), count - 1))

/** Returns `C` after the `hello` of a leader `A` with the log `theirs`, and a function that delivers that leader's messages. */
function meet(own, theirs, { setup, hello } = {}) {
  const member = new LoneMember('C', own, setup)
  const leader = new LoneMember('A', theirs)
  const { log } = theirs
  member.hears(leader, { led: true, terms: log.termsUpTo(log.lastIndex), ...hello })
  const envelope = { lineage: theirs.id, term: log.lastTerm, incarnation: '1' }
  const send = (message, from = leader) => member.receive(from, { ...envelope, ...message })
  const append = (after, upTo = log.lastIndex) =>
    send({ type: 'append', previous: { index: after, term: log.termAt(after) }, entries: log.slice(after + 1, upTo), commit: upTo })
  const offer = (snapshot = theirs.pruned().snapshot) => send({ type: 'snapshot-offer', snapshot })
  return { member, leader, send, append, offer }
}

function outcomeOf({ effects }) {
  const outcomes = ['stood-apart', 'breach', 'diverged', 'need-snapshot']
  return effects.map(({ type }) => type).filter((type) => outcomes.includes(type))
}

describe('a member with a later command keeps its log', () => {
  const own = copied.commands(3)

  test.for([
    ['at an entry of another term', own, copied.elections(1), ({ append }) => append(3)],
    ['at a previous entry of another term', own, copied.elections(1), ({ append }) => append(4)],
    ['behind its checkpoint', own.pruned(), others(copied.elections(1), 9), ({ append }) => append(3, 4)],
    [
      'at a longer log of an earlier term',
      copied.elections(2).commands(1),
      others(copied, 6).elections(3),
      ({ offer }) => offer({ ...others(copied, 6).pruned().snapshot, terms: undefined }),
    ],
    ['at a shorter log of its own term', copied.elections(1).commands(3), others(copied.elections(1), 1), ({ append }) => append(5)],
    ['at a snapshot before its commit index', own, copied.elections(1), ({ offer }) => offer()],
    [
      'at a snapshot that does not list its terms',
      own,
      copied.elections(1),
      ({ offer }) => offer({ ...copied.elections(1).pruned().snapshot, terms: undefined }),
    ],
    ['at a snapshot beyond its log', own, others(copied.elections(1), 9), ({ offer }) => offer()],
    [
      'at a snapshot in which its last term begins earlier',
      copied.commands(2).elections(1).commands(3),
      others(copied.elections(1), 9),
      ({ offer }) => offer(),
    ],
    [
      'at a snapshot in which its last term begins later',
      copied.elections(1).commands(5),
      others(others(copied, 2).elections(1), 9),
      ({ offer }) => offer(),
    ],
    [
      "if its last command is of the leader's term",
      copied.elections(1).commands(1).with(mark),
      others(copied.elections(1), 1),
      ({ append }) => append(5),
    ],
    [
      'if the leader has fewer commands in a term that both have used',
      copied.elections(1).commands(1).with(mark),
      copied.elections(1).with(mark).elections(1),
      ({ append }) => append(5),
    ],
    [
      'if only the terms say that the leader has it',
      copied.elections(1).commands(1).elections(1),
      others(copied.elections(1), 9).elections(2),
      ({ append }) => append(5),
    ],
    ['if the leader has more commands', own, others(copied.elections(1), 9), ({ append }) => append(3)],
  ])('%s', ([, history, theirs, act]) => {
    const rig = meet(history, theirs)
    act(rig)
    const { state } = rig.member
    expect(outcomeOf(rig.member)).toEqual(['stood-apart'])
    expect(state.log.hashAt(history.log.lastIndex)).toBe(history.log.hashAt(history.log.lastIndex))
    expect(state.log.binding.line.map(({ id }) => id)).toEqual([copied.id, state.lineage.id])
    expect(state.log.configuration).toEqual(history.log.configuration)
    expect(state.leader).toBeUndefined()
    expect(rig.member.sent('append-answer', rig.leader)).toBeUndefined()
    expect(rig.member.effects.findLast(({ type }) => type === 'persist').hardState.lineage).toEqual(state.lineage)
  })

  test('if it has committed that command since its start', () => {
    const history = copied.elections(1).commands(3)
    const member = new LoneMember('C', history, { commit: 3 })
    const former = new LoneMember('B', history)
    const envelope = { lineage: history.id, term: 2, incarnation: '1' }
    member.hears(former).receive(former, { ...envelope, type: 'append', previous: history.log.last, entries: [], commit: 7 })
    member.tick(1_000)
    const leader = new LoneMember('A', copied.elections(1))
    member.hears(leader).receive(leader, { ...envelope, type: 'append', previous: { term: 2, index: 4 }, entries: [], commit: 4 })
    expect(outcomeOf(member)).toEqual(['stood-apart'])
  })
})

describe('a member rejoins', () => {
  test.for([
    ['if it has no later command', copied.with(mark), {}],
    ['if it has no command at all', History.founded('the log', 'ABC').with(mark).with(mark).with(mark), { hello: { terms: undefined } }],
    ['if its log is in memory', copied.commands(3), { setup: { durable: false } }],
    ['if its state merges', copied.commands(3), { setup: { holdings: { mergesStates: true } } }],
    ['if it resubmits its commands', copied.commands(3), { setup: { holdings: { resubmits: true } } }],
  ])('%s', ([, own, more]) => {
    const { member, append } = meet(own, copied.elections(1), more)
    append(3)
    expect(outcomeOf(member)).toEqual(['breach'])
  })

  test('if a hash has shown that the leader has its last command', () => {
    const common = copied.elections(1).commands(1)
    const { member, send, append } = meet(common.with(mark), common.elections(1))
    send({ type: 'audit', index: 5, hash: common.log.hashAt(5), answer: false })
    append(5)
    expect(outcomeOf(member)).toEqual(['breach'])
  })

  test("without a later command, also if an append precedes the leader's whole hello", () => {
    const theirs = copied.elections(1)
    const first = { contents: undefined, terms: undefined, roundTrips: undefined }
    const { member, leader, append } = meet(copied.with(mark), theirs, { hello: first })
    append(3)
    expect(outcomeOf(member)).toEqual([])
    member.hears(leader, { led: true, terms: theirs.log.termsUpTo(4) })
    append(3)
    expect(outcomeOf(member)).toEqual(['breach'])
  })
})

describe('a member follows', () => {
  test('a leader that replaces only uncommitted entries', () => {
    const { member, append } = meet(copied.commands(3), copied.elections(1), { setup: { commit: 3 } })
    append(3)
    expect([outcomeOf(member), member.state.commit]).toEqual([[], 4])
  })

  test('a leader whose hello is from before its election', () => {
    const { member, append } = meet(copied, copied.elections(1), { hello: { last: { term: 1, index: 2 } } })
    append(3)
    expect([outcomeOf(member), member.state.commit]).toEqual([[], 4])
  })

  test('a leader whose snapshot continues its log', () => {
    const { member, offer } = meet(copied, others(copied.elections(1), 9))
    offer()
    expect(outcomeOf(member)).toEqual(['need-snapshot'])
  })
})

describe('a member whose log hash differs from that of the majority', () => {
  function audit(setup, before = () => {}) {
    const theirs = others(copied.elections(1), 3)
    const rig = meet(copied.elections(1).commands(3), theirs, { setup })
    before(rig)
    const other = new LoneMember('B', theirs)
    rig.member.hears(other)
    for (const from of [rig.leader, other]) rig.send({ type: 'audit', index: 7, hash: theirs.log.hashAt(7), answer: false }, from)
    return rig.member
  }

  test('keeps its log', () => {
    expect(outcomeOf(audit({}))).toEqual(['stood-apart'])
  })

  test('starts over if a snapshot is about to replace that log', () => {
    const member = audit({}, ({ offer }) => offer(others(copied.elections(1), 9).pruned().snapshot))
    expect(outcomeOf(member)).toEqual(['need-snapshot', 'diverged'])
  })

  test.for([
    [true, true, true],
    [false, true, undefined],
    [true, false, undefined],
  ])('on disk: %s, with a state that merges: %s, merges it: %s', ([durable, mergesStates, isSound]) => {
    const { effects } = audit({ durable, holdings: { mergesStates, resubmits: true } })
    expect(effects.filter(({ type }) => type === 'diverged').map((effect) => effect.isSound)).toEqual([isSound])
  })
})

test('a member without a leader installs no snapshot that contradicts its committed entries', () => {
  const theirs = others(copied.elections(1), 9).pruned()
  const { member, leader, send } = meet(copied.commands(3), theirs, { hello: { led: false } })
  member.state.recovery.fetching = { peerId: leader.state.options.me.peerId, previous: member.state.log.last, at: 0 }
  send({ type: 'snapshot-offer', snapshot: theirs.snapshot, fetched: true })
  expect(outcomeOf(member)).toEqual([])
  expect([...member.state.recovery.contradicted]).toEqual(['A'])
})

describe('the stored commit index', () => {
  /** Returns the number of writes, and by how many entries the stored commit index lags at most. */
  function lagOf(count, pause, setup) {
    const theirs = others(copied, count)
    const { member, append } = meet(copied, theirs, { setup, hello: { last: copied.log.last } })
    const writes = () => member.effects.filter(({ type }) => type === 'persist')
    let lag = 0
    for (let index = 3; index < theirs.log.lastIndex; index++) {
      member.tick(pause)
      append(index, index + 1)
      lag = Math.max(lag, member.state.commit - (writes().findLast(({ hardState }) => hardState)?.hardState.commit ?? 3))
    }
    return { writes: writes().length, lag }
  }

  test('lags by less than 16 writes in a burst, and costs no write', () => {
    expect(lagOf(40, 0)).toEqual({ writes: 40, lag: 15 })
  })

  test('is in every write of a quiet group', () => {
    expect(lagOf(20, 1_000)).toEqual({ writes: 20, lag: 0 })
  })

  /** Returns the commit indexes that a follower writes in the `ms` after it has learnt of a commit. */
  function writtenWithin(ms, setup) {
    const theirs = others(copied, 1)
    const { member, append } = meet(copied, theirs, { setup, hello: { last: copied.log.last } })
    append(3)
    member.effects.length = 0
    member.tick(ms)
    return member.effects.filter(({ type }) => type === 'persist').map(({ hardState }) => hardState.commit)
  }

  test('gets one write of its own within a second if no write follows', () => {
    expect([writtenWithin(1_000), writtenWithin(60_000), writtenWithin(60_000, { durable: false })]).toEqual([[4], [4], []])
  })

  test('is not written again after a start', () => {
    const member = new LoneMember('C', copied)
    member.tick(60_000)
    expect(member.effects.filter(({ type }) => type === 'persist')).toEqual([])
  })

  test('costs no write while writes follow each other within half a second', () => {
    expect(lagOf(30, 500).writes).toBe(30)
  })

  test('delays no response to a heartbeat', () => {
    const { member, append, send } = meet(copied, others(copied, 1), { hello: { last: copied.log.last } })
    append(3)
    member.isStalled = true
    member.tick(1_000)
    send({ type: 'heartbeat', commit: 4, round: 1, answer: true, leading: true, idle: false })
    const { write } = member.effects.findLast(({ type }) => type === 'persist')
    expect(member.effects.findLast(({ message }) => message?.type === 'heartbeat-answer').after).toBeLessThan(write)
  })

  test('is not written to memory', () => {
    expect(lagOf(20, 1_000, { durable: false })).toEqual({ writes: 20, lag: 20 })
  })
})
