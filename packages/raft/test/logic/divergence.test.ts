/** Members compare their last committed entries when they connect. The restored side has repeated the term 2. */
import { describe, expect, test } from 'vitest'
import { Log } from '../../src/logic/log.ts'
import { commandOf } from './cluster-parts.ts'
import { TIMING } from './cluster.ts'
import { History, LoneMember } from './lone-member.ts'

const copied = History.founded('the log', 'ABC').commands(2).elections(1)
const others = (history, count) => (count === 0 ? history : others(history.with(commandOf(`other ${count}`)), count - 1))
const current = copied.commands(3)
const restored = others(copied, 9)

/** Connects the members to each other, and delivers their audits until none is left. */
function connect(...members) {
  for (const member of members) for (const other of members) if (member !== other) member.hears(other)
  exchange(...members)
}

function exchange(...members) {
  const take = ({ effects }) => {
    const at = effects.findIndex(({ message }) => message?.type === 'audit')
    return at < 0 ? undefined : effects.splice(at, 1)[0]
  }
  for (let from = 0, idle = 0; idle < members.length; from = (from + 1) % members.length) {
    const sent = take(members[from])
    idle = sent === undefined ? idle + 1 : 0
    members.find(({ state }) => state.options.me.peerId === sent?.to)?.receive(members[from], sent.message)
  }
}

function outcomeOf({ effects }) {
  return effects.map(({ type }) => type).filter((type) => ['stood-apart', 'breach', 'diverged', 'fatal', 'need-snapshot'].includes(type))
}

/** Has `leader`, whose log is `history`, send `member` its snapshot and one more entry. */
function replicate(leader, history, member) {
  const envelope = { lineage: history.id, term: 2, incarnation: '1' }
  const previous = member.state.log.last
  const entries = [{ index: previous.index + 1, term: 2, data: commandOf('next') }]
  member.receive(leader, { ...envelope, type: 'append', previous, entries, commit: 0 })
  member.receive(leader, { ...envelope, type: 'snapshot-offer', snapshot: history.pruned().snapshot })
}

test('a member presents its last committed entry ahead of its hello', () => {
  const member = new LoneMember('C', current, { commit: 6 }).hears(new LoneMember('A', restored))
  const [first, second] = member.effects.filter(({ type }) => type === 'send').map(({ message }) => message)
  expect([first, second.type]).toMatchObject([{ type: 'audit', index: 6, hash: current.log.hashAt(6), answer: true }, 'hello'])
})

test('members with one log start no check, and change no term', () => {
  const members = [new LoneMember('A', current.elections(3)), new LoneMember('B', current), new LoneMember('C', copied)]
  connect(...members)
  expect(members.map(({ state }) => [state.divergenceCheck, state.term])).toEqual([5, 2, 2].map((term) => [undefined, term]))
})

describe('the one member that differs', () => {
  test.for([
    ['with the shorter log', current, restored],
    ['with the longer log and a higher term', current.commands(20).elections(3), restored],
    ['with a lower term', current, restored.elections(3)],
  ])('keeps its commands %s', ([, own, theirs]) => {
    const members = [new LoneMember('A', theirs), new LoneMember('B', theirs), new LoneMember('C', own)]
    connect(...members)
    expect(members.map(outcomeOf)).toEqual([[], [], ['stood-apart']])
  })

  test('keeps its commands if the others have pruned its index', () => {
    const members = [new LoneMember('A', restored), new LoneMember('B', restored), new LoneMember('C', current)]
    for (const { state } of members.slice(0, 2)) state.log.prune(12)
    connect(...members)
    expect(outcomeOf(members[2])).toEqual(['stood-apart'])
  })

  test('rejoins if the others have its last command', () => {
    const members = [new LoneMember('A', restored), new LoneMember('B', restored), new LoneMember('C', copied.elections(2))]
    connect(...members)
    expect(members.map(outcomeOf)).toEqual([[], [], ['breach']])
  })

  test('keeps a last command that the others lack, although they are compared behind it', () => {
    const members = [new LoneMember('A', restored), new LoneMember('B', restored), new LoneMember('C', current.elections(2))]
    connect(...members)
    expect(outcomeOf(members[2])).toEqual(['stood-apart'])
  })

  test('does not delay the others once they agree', () => {
    const [a, b, c] = [new LoneMember('A', restored), new LoneMember('B', restored), new LoneMember('C', current)]
    connect(a, b, c)
    replicate(a, restored, b)
    expect(b.state.log.lastIndex).toBe(restored.log.lastIndex + 1)
  })
})

describe('without a majority for either log', () => {
  test('a member takes no entry and no snapshot from any leader during the check', () => {
    const [a, b, c] = [new LoneMember('A', restored), new LoneMember('B', current.commands(9)), new LoneMember('C', current)]
    connect(a, c)
    replicate(b, current.commands(9), c.hears(b))
    expect([outcomeOf(c), c.state.log.last]).toEqual([[], current.log.last])
  })

  test('a follower never takes those of a leader that differs, and leaves it after an election timeout', () => {
    const [a, c] = [new LoneMember('A', restored), new LoneMember('C', current)]
    connect(a, c)
    c.tick(2 * TIMING.electionTimeout)
    for (let ms = 0; ms < TIMING.electionTimeout; ms += TIMING.heartbeatInterval) {
      replicate(a, restored, c)
      expect([outcomeOf(c), c.state.log.last]).toEqual([[], current.log.last])
      c.tick(TIMING.heartbeatInterval)
    }
    expect(outcomeOf(c)).toEqual(['stood-apart'])
  })

  test.for([
    [true, []],
    [false, ['fatal']],
  ])('a member on disk (%s) does not fail beside two other logs', ([durable, outcome]) => {
    const members = [others(copied, 3), others(copied, 4), current].map((log, i) => new LoneMember('ABC'[i], log, { durable, commit: 7 }))
    connect(...members)
    expect(outcomeOf(members[2])).toEqual(outcome)
  })
})

describe('the hashes of pruned entries', () => {
  test('are known for the last 262 144 of a group on disks', { tags: ['slow'] }, () => {
    const log = new Log()
    const hashes = [0]
    for (let index = 1; index <= 300_000; index++) {
      log.append(index === 1 ? copied.entries[0] : { index, term: 1, data: { kind: 'no-op' } })
      hashes.push(log.hashAt(index))
      if (index % 1_000 === 0) log.prune(index)
    }
    const first = 300_000 - 2 ** 18
    expect(hashes.findIndex((hash, index) => log.knownHashAt(index) !== (index < first ? undefined : hash))).toBe(-1)
  })

  test('are not kept in memory, or across a snapshot from elsewhere', () => {
    const [inMemory, onDisks] = ['abc', 'ABC'].map((voters) => History.founded('the log', voters).commands(9).log)
    for (const log of [inMemory, onDisks]) log.prune(5)
    onDisks.reset(restored.pruned().snapshot)
    expect([inMemory.knownHashAt(4), onDisks.knownHashAt(restored.log.lastIndex - 1)]).toEqual([undefined, undefined])
  })
})
