/** The order of the campaigns after a full stop. */
import { describe, expect, test } from 'vitest'
import { TIMING } from './cluster.ts'
import { History, LoneMember } from './lone-member.ts'

const { electionTimeout, electionJitter, heartbeatInterval } = TIMING
const earlier = History.founded('the log', 'ABC').commands(2)
const later = earlier.commands(3)

/** Returns when `A` begins an election, if `B` grants each of its pre-votes, and `C` has a later log and stays silent. */
function campaignTime({ hello, setup, before = () => {}, goneAt } = {}) {
  const [a, b, c] = [new LoneMember('A', earlier, setup), new LoneMember('B', earlier), new LoneMember('C', later)]
  a.hears(b).hears(c, hello)
  b.hears(a)
  before(a, c)
  while (a.state.role !== 'candidate' && a.state.now < 10 * electionTimeout) {
    const asked = a.sent('vote', b)
    if (a.state.now === goneAt) a.step({ type: 'bond-down', peerId: 'C' })
    a.tick(heartbeatInterval)
    if (a.sent('vote', b) === asked) continue
    b.receive(a, a.sent('vote', b))
    a.receive(b, b.sent('vote-answer', a))
  }
  return a.state.now
}

describe('a restarted member', () => {
  test('lets a voter with a later log go first for three election timeouts', () => {
    expect(campaignTime()).toBe(3 * electionTimeout)
  })

  test('stops waiting when that voter is gone', () => {
    const goneAt = electionTimeout + electionJitter
    expect(campaignTime({ goneAt })).toBe(goneAt + heartbeatInterval)
  })

  const envelope = { lineage: earlier.id, term: 1, incarnation: '1' }
  const commitOne = (a, c) =>
    a.receive(c, { ...envelope, type: 'append', previous: earlier.log.last, entries: later.log.slice(4, 4), commit: 4 })

  test.for([
    ['that has the same log', { hello: { last: earlier.log.last } }],
    ['that has a leader', { hello: { led: true } }],
    ['of another lineage', { hello: { lineage: History.founded('other', 'C').id, origin: undefined } }],
    ['that only observes', { hello: { preference: 'observer' } }],
    ['that is not a voter', { hello: { configuration: History.founded('the log', 'AB').log.configuration } }],
    ['that is leaving', { before: (a, c) => a.receive(c, { ...envelope, type: 'departure', isLeaving: true }) }],
    ['if its own log is in memory', { setup: { durable: false } }],
  ])('does not wait for a member %s', ([, given]) => {
    expect(campaignTime(given)).toBeLessThanOrEqual(electionTimeout + electionJitter)
  })

  test('does not wait after it has learnt of a commit', () => {
    const a = new LoneMember('A', earlier)
    const [b, c] = [new LoneMember('B', earlier), new LoneMember('C', later)]
    commitOne(a.hears(b).hears(c), c)
    a.tick(electionTimeout + electionJitter)
    a.receive(b, { ...envelope, type: 'vote-answer', pre: true, campaign: 2, verdict: 'granted' })
    expect(a.state.role).toBe('candidate')
  })

  /** Returns `C`, to which `A` has sent a pre-vote with an earlier log. */
  function asked(history, before = () => {}, setup = {}) {
    const [a, c] = [new LoneMember('A', earlier), new LoneMember('C', history, setup)]
    before(c.hears(a), a)
    c.receive(a, { ...envelope, type: 'vote', pre: true, campaign: 2, last: earlier.log.last, transfer: false })
    return c
  }

  const heartbeat = { ...envelope, type: 'heartbeat', commit: 0, round: 0, answer: true, leading: true, idle: false }

  test('campaigns at once when a voter with an earlier log asks', () => {
    expect(asked(later).state.role).toBe('pre-candidate')
  })

  test('does not campaign then if it has a leader, or may not lead', () => {
    expect(asked(later, (c, a) => c.receive(a, heartbeat)).state.role).toBe('follower')
    expect(asked(later, undefined, { preference: 'observer' }).state.role).toBe('follower')
  })

  test('continues an election that it has begun', () => {
    const c = asked(later, (member, a) => {
      member.tick(electionTimeout + electionJitter)
      member.receive(a, { ...envelope, type: 'vote-answer', pre: true, campaign: 2, verdict: 'granted' })
    })
    expect(c.state.role).toBe('candidate')
  })

  test.for([0, electionTimeout + electionJitter])('waits one more timeout after it has deposed a leader at %d ms', (at) => {
    const c = asked(later.elections(1), (member, a) => {
      member.tick(at)
      member.receive(a, heartbeat)
    })
    c.tick(2 * electionTimeout - heartbeatInterval)
    expect(c.state.role).toBe('follower')
    c.tick(heartbeatInterval + electionJitter)
    expect(c.state.role).toBe('pre-candidate')
  })

  test('keeps its leader when a deposed one speaks', () => {
    const history = later.elections(1)
    const [a, b, c] = [new LoneMember('A', earlier), new LoneMember('B', history), new LoneMember('C', history)]
    c.hears(a)
      .hears(b)
      .receive(b, { ...heartbeat, term: 2 })
    c.receive(a, heartbeat)
    expect(c.state.leader).toBe('B')
  })
})
