import { uniqueId } from '@mosaik/core'
import { describe, expect, test } from 'vitest'
import { mayLeaveFor } from '../../src/logic/lineage/conflict.ts'
import { longerLineage } from '../../src/logic/lineage/longer-lineage.ts'
import { mayCompleteMove } from '../../src/logic/lineage/merge-handoff.ts'
import { originInMemory, originOnDisk } from '../../src/logic/lineage/origin.ts'
import { TIMING } from './cluster.ts'
import { History, LoneMember } from './lone-member.ts'

const ELECTION = 2_000
const GROUP = uniqueId('the group')

const root = History.founded('parent', 'AXY')
/** Its commands are at the indexes 2 and 3. */
const parent = root.commands(2)
const stranger = History.founded('stranger', 'B').commands(5)

/** Returns the sole voter of a lineage, once it leads. */
function leader(name, history, setup) {
  const member = new LoneMember(name, history, setup)
  member.tick(ELECTION)
  expect(member.state.role).toBe('leader')
  return member
}

/** Returns the `hello` fields of a member that follows a leader. */
function led({ log }) {
  return { led: true, terms: log.termsUpTo(log.lastIndex) }
}

function yieldOf({ state: { log } }) {
  return log.yieldIndex && log.spanAt(log.yieldIndex).data.to
}

function effectsOf(member, type) {
  return member.effects.filter((effect) => effect.type === type)
}

describe('the rule applies', () => {
  const inMemory = History.founded('in memory', 'axy').commands(1)

  test.for([
    ['with replicas', true, parent, {}],
    ['with a quorum', true, parent, { replicas: undefined, quorum: 2 }],
    ['with neither', false, parent, { replicas: undefined }],
    ['to a visitor', false, parent, { isVisitor: true }],
    ['to a machine that merges states', false, parent, { holdings: { mergesStates: true } }],
    ['with resubmit', false, parent, { holdings: { resubmits: true } }],
    ['with voters in memory', false, inMemory, {}],
  ])('%s: %s', ([, applies, history, setup]) => {
    const { state } = new LoneMember('A', history, setup).hears(leader('B', stranger))
    expect(mayLeaveFor(state, stranger.id)).toBe(!applies)
  })
})

describe('a member may leave', () => {
  const child = (history, more) => history.forked('child', 'B', { shared: 1, ...more })
  const recovered = (history) => child(history, { isForced: true })
  const sibling = (history) => history.forked('sibling', 'A', { shared: 1 })
  /** A later leader has written other commands than those of `parent`. */
  const rewritten = root.elections(1).commands(2)
  const restored = (name, origin) => History.restored(name, name[0], origin)
  const backup = originOnDisk(parent.id, 1)

  /** `hello` has changes to the other member's `hello`, which by default has a leader. `commit` is that member's commit index. */
  const CASES = [
    { why: 'for a stranger with more commands', own: parent, other: stranger, may: false },
    { why: 'for a stranger that has absorbed its lineage', own: parent, other: stranger.with({ kind: 'meet', other: parent.id }).with({ kind: 'meet', other: parent.id }), may: false },
    { why: 'for a peer that does not describe its lineage', own: parent, other: child(parent), hello: { origin: undefined }, may: false },

    { why: 'for a child with its committed commands', own: parent, other: child(parent, { shared: 3 }), may: true },
    { why: 'for a grandchild with them', own: parent, other: child(parent, { shared: 3 }).forked('grandchild', 'B'), may: true },
    { why: 'for a grandchild with its only command', own: root.commands(1), other: child(parent, { shared: 3 }).forked('grandchild', 'B'), may: true },
    { why: 'for a child that does not say where it has forked', own: parent, other: child(parent), hello: { origin: { id: child(parent).id, parent: parent.id } }, may: false },
    { why: 'for a child that sends no contents, although it has pruned its log', own: parent.elections(1).pruned(), other: child(parent.elections(2), { shared: 4 }), hello: { contents: undefined, terms: undefined }, may: true },
    { why: 'for a child that lacks its last command', own: parent.commands(1), other: child(parent, { shared: 3 }).commands(4), may: false },
    { why: 'for a child whose follower lags', own: parent, other: root.within(child(parent, { shared: 3 })), may: true },
    { why: 'for a child without a leader whose member lags', own: parent, other: root.within(child(parent, { shared: 3 })), hello: { led: false }, may: false },
    { why: 'for a child without a leader whose member has them uncommitted', own: parent, other: child(parent), commit: 1, hello: { led: false }, may: true },

    { why: 'for a child that has forked at an entry of its log', own: parent.elections(1), other: child(parent.elections(1)), hello: { terms: undefined }, may: true },
    { why: 'for a child that has forked later in the term of its last command', own: parent, other: child(parent.commands(1)), hello: { terms: undefined }, may: true },
    { why: 'for a child that has forked in a later term, after its commands', own: parent, other: child(parent.elections(1)), may: true },
    { why: 'for that child, if its follower has not received them', own: parent, other: root.within(child(parent.elections(1))), may: false },
    { why: 'for a child that has inherited other commands in their place', own: parent, other: child(rewritten), may: false },
    { why: 'for a child that has forked after its log ends, in a term without commands', own: parent.elections(1), other: child(parent.elections(1).commands(1)), hello: { terms: undefined }, may: false },

    { why: 'with a pruned log, for a recovery that has inherited as many commands', own: parent.elections(1).pruned(), other: recovered(parent), may: true },
    { why: 'with a pruned log, for a recovery that has inherited fewer', own: parent.commands(1).pruned(), other: recovered(parent).commands(4), may: false },
    { why: 'with a pruned log, for a recovery that has inherited as many others', own: rewritten.pruned(), other: recovered(parent), may: false },
    { why: 'with a pruned log, for a child whose id does not count its commands', own: parent.commands(1).pruned(), other: child(parent), may: false },

    { why: 'its child for the parent, which has committed its commands', own: sibling(parent), other: parent, may: true },
    { why: 'its child for the parent, which has not committed them', own: sibling(parent), other: parent, commit: 2, may: false },
    { why: 'its child for the parent, which has committed others', own: sibling(parent), other: rewritten, may: false },
    { why: 'its child for the parent, if both have written in terms with the same number', own: sibling(parent).commands(1), other: parent.elections(1).commands(1), may: false },
    { why: 'its child for a stranger with the same terms', own: sibling(parent), other: History.founded('stranger', 'X').commands(2).forked('other', 'B'), may: false },
    { why: 'its unused recovery for the parent, although it has pruned its log', own: recovered(parent).pruned(), other: parent, may: true },
    { why: 'its used recovery for the parent, although it has pruned its log', own: recovered(parent).commands(1).pruned(), other: parent.commands(4), may: false },
    { why: 'its unused recovery for the parent, if neither knows the term of its last command', own: recovered(parent).elections(1).pruned(1), other: rewritten, hello: { terms: undefined }, may: false },
    { why: 'a grandchild, of which it has copied only inherited entries, for a lineage with others', own: parent.within(child(parent).forked('grandchild', 'B')), other: rewritten, may: false },
    { why: 'a child for the parent, before it has the first entry of the child', own: parent.within(child(parent, { shared: 3 })), other: parent, commit: 1, may: true },

    { why: 'its child for a sibling that has inherited its commands', own: sibling(parent), other: child(parent), commit: 1, may: true },
    { why: 'its child for a sibling that has inherited others', own: sibling(parent), other: child(rewritten), may: false },
    { why: 'its child for a sibling that has written in a term with the same number', own: sibling(rewritten), other: child(root).commands(2), may: false },

    { why: 'a backup for a stranger', own: restored('A', backup), other: stranger, may: false },
    { why: 'a backup for another restore of it, although it has pruned its log', own: restored('A', backup).pruned(), other: restored('B', backup), may: true },
    { why: 'a backup with a later command for another restore of it', own: restored('A', backup).commands(1), other: restored('B', backup).commands(4), may: false },
    { why: 'an imported file for another imported file', own: restored('A', originOnDisk(GROUP, 0)), other: restored('B', originOnDisk(GROUP, 0)), may: false },
    { why: 'an imported state for another imported state', own: restored('A', originInMemory(GROUP, undefined, 1)), other: restored('B', originInMemory(GROUP, undefined, 1)), may: false },
  ] // prettier-ignore

  test.for(CASES.map((each) => [each.why, each.may, each]))('%s: %s', ([, may, { own, other, hello, commit }]) => {
    const { state } = new LoneMember('A', own).hears(new LoneMember('P', other, { commit }), { ...led(other), ...hello })
    expect(mayLeaveFor(state, other.id)).toBe(may)
  })

  test('for a lineage of which no member is connected, only if it has no command', () => {
    const heir = child(parent)
    expect(mayLeaveFor(new LoneMember('A', root).state, stranger.id)).toBe(true)
    expect(mayLeaveFor(new LoneMember('A', parent).hears(new LoneMember('B', heir)).state, stranger.id)).toBe(false)
  })

  test('for a lineage of which one member has its commands, although another lags', () => {
    const heir = child(parent)
    const { state } = new LoneMember('A', parent).hears(new LoneMember('P', root.within(heir))).hears(new LoneMember('Q', heir))
    expect(mayLeaveFor(state, heir.id)).toBe(true)
  })
})

describe.for([
  { may: true, own: parent },
  { may: false, own: parent.commands(1) },
])('a member that may leave for a child ($may)', ({ may, own }) => {
  const heir = parent.forked('heir', 'B', { isForced: true }).commands(4)
  /** Like `own`, in a lineage that `A` leads alone. */
  const alone = History.founded('parent', 'A').commands(may ? 2 : 3)
  const ended = own.with({ kind: 'yield', to: heir.id })

  /** Returns the offer of the leader of `heir`. */
  function offerTo(member, b) {
    b.hears(member).receive(member, { ...member.sent('hello', b), type: 'state-request' })
    return b.sent('state-offer', member)
  }

  test('refuses it only if not', () => {
    const b = leader('B', heir)
    expect(new LoneMember('A', own).hears(b).sent('hello', b).refuses).toEqual(may ? undefined : [heir.id])
  })

  test('asks for its snapshot only if so', () => {
    const b = leader('B', heir)
    const a = new LoneMember('A', own).hears(b)
    a.tick(100)
    expect(a.sent('state-request', b) !== undefined).toBe(may)
  })

  test('accepts an offer that it had asked for only if so', () => {
    const b = leader('B', heir)
    const a = new LoneMember('A', parent).hears(b)
    a.tick(100)
    if (!may) a.state.log.append(own.entries.at(-1))
    a.receive(b, offerTo(a, b))
    expect(effectsOf(a, 'need-successor')).toHaveLength(Number(may))
  })

  test('accepts an offer after its lineage has ended only if so', () => {
    const b = leader('B', heir)
    const a = new LoneMember('A', ended).hears(b)
    a.receive(b, offerTo(a, b))
    expect(effectsOf(a, 'need-successor')).toHaveLength(Number(may))
  })

  test('moves after the fetch only if so', () => {
    expect(mayCompleteMove(new LoneMember('A', own).hears(leader('B', heir)).state, heir.id)).toBe(may)
  })

  test('starts over in it after its lineage has ended only if so', () => {
    const a = new LoneMember('A', ended).hears(new LoneMember('P', heir), { refuses: [own.id] })
    a.tick(4 * TIMING.electionTimeout)
    expect(effectsOf(a, 'breach').map(({ next }) => next.id)).toEqual(may ? [heir.id] : [])
  })

  test('switches to it, when neither has a leader, only if so', () => {
    const a = new LoneMember('A', own, { quorum: 2 }).hears(new LoneMember('P', heir))
    a.step({ type: 'recover' })
    a.tick(ELECTION)
    expect(effectsOf(a, 'breach').map(({ next }) => next.id)).toEqual(may ? [heir.id] : [])
  })

  test('gives way to it as a leader only if so', () => {
    const unforced = parent.forked('unforced', 'B').commands(4)
    const a = leader('A', alone)
    a.step({ type: 'serve' })
    a.hears(new LoneMember('P', unforced), { refuses: [own.id] })
    expect(yieldOf(a)).toBe(may ? unforced.id : undefined)
  })

  test('says that it is free to merge only if so', () => {
    const a = leader('A', alone)
    a.step({ type: 'serve' })
    const b = leader('B', parent.forked('unused', 'B'))
    expect(a.hears(b).sent('merge', b).stance).toBe(may ? 'free' : 'busy')
  })

  test('accepts a promise to absorb it only if so', () => {
    const a = leader('A', alone)
    a.step({ type: 'serve' })
    const b = leader('B', parent.forked('unused', 'B'))
    const { round, claim } = a.hears(b).sent('merge', b)
    const promise = b.hears(a).sent('merge', a)
    a.receive(b, { ...promise, stance: 'takes', echo: round, claim: { ...claim, id: promise.claim.id } })
    expect(yieldOf(a)).toBe(may ? promise.claim.id : undefined)
  })
})

test.for([true, false])('a member follows a child with its log only if the child has its commands (%s)', (may) => {
  const child = (may ? parent : root).elections(3).forked('child', 'B', { shared: 1, isForced: true })
  const a = new LoneMember('A', parent, { commit: 1, timing: { ...TIMING, recoveryTimeout: 0 } })
  a.tick(ELECTION)
  a.hears(leader('B', child))
  expect(a.state.lineage.id).toBe(may ? child.id : parent.id)
})

test.for([true, false])('the leader of a child that cannot commit returns only to a parent that has its commands (%s)', (may) => {
  const a = new LoneMember('A', parent, { commit: 1 })
  a.isStalled = true
  a.step({ type: 'recover' })
  a.tick(ELECTION)
  expect(a.state.role).toBe('leader')
  const returned = may ? parent : root.elections(3)
  a.hears(new LoneMember('X', returned), led(returned))
  a.tick(3 * TIMING.electionTimeout)
  expect(effectsOf(a, 'breach').map(({ next }) => next.id)).toEqual(may ? [parent.id] : [])
})

describe('of two lineages with the same commands, each with an outdated refusal of the other', () => {
  const alone = History.founded('parent', 'A').commands(2)
  const child = alone.forked('child', 'B')

  test.for([
    ['the parent gives way', 'A', alone, child, child.id],
    ['the child stays', 'B', child, alone, undefined],
  ])('%s', ([, name, own, other, heir]) => {
    const member = leader(name, own)
    member.step({ type: 'serve' })
    member.hears(new LoneMember('P', other), { ...led(other), refuses: [own.id] })
    expect(mayLeaveFor(member.state, other.id)).toBe(true)
    expect(yieldOf(member)).toBe(heir)
  })
})

describe('a group without replicas', () => {
  const UNSIZED = { replicas: undefined }

  test.for([
    { own: 0, givesWay: true },
    { own: 1, givesWay: false },
  ])('a recovery with $own commands of its own gives way to another used recovery: $givesWay', ({ own, givesWay }) => {
    const other = parent.forked('other', 'BC', { isForced: true }).commands(5)
    const a = leader('A', parent.commands(1).forked('own', 'A', { isForced: true }).commands(own), UNSIZED)
    a.hears(new LoneMember('B', other, UNSIZED), { refuses: [a.state.lineage.id] })
    expect(yieldOf(a)).toBe(givesWay ? other.id : undefined)
  })

  test.for([false, true])('a leader gives way only while it has not promised to absorb a lineage (promised: %s)', (isBound) => {
    const empty = History.founded('empty', 'A')
    const a = leader('A', isBound ? empty.with({ kind: 'meet', other: History.founded('third', 'T').id }) : empty, UNSIZED)
    a.hears(new LoneMember('X', parent, UNSIZED), { refuses: [empty.id] })
    expect(yieldOf(a)).toBe(isBound ? undefined : parent.id)
  })

  test('of three lineages without leaders that win against each other in a circle, only one loses its member', () => {
    const forkedAt = History.founded('parent', 'amn').commands(1)
    const histories = {
      a: forkedAt.commands(1).elections(6),
      b: History.founded('stranger', 'bmn').commands(3).elections(3),
      c: forkedAt.forked('child', 'cmn').commands(3),
    }
    const setup = { ...UNSIZED, quorum: 2, timing: { ...TIMING, recoveryTimeout: 0 } }
    const members = Object.entries(histories).map(([name, history]) => new LoneMember(name, history, setup))
    for (const member of members) member.tick(ELECTION)
    for (const member of members) for (const peer of members) if (peer !== member) member.hears(peer)
    expect(members.map(({ state }) => longerLineage(state)?.id)).toEqual([undefined, histories.c.id, undefined])
  })
})
