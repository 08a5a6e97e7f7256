import type { Clock, PeerId } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { CommitNotifier } from '../../src/driver/log/runner.ts'
import type { SendEffect } from '../../src/logic/effects.ts'
import type { MessageBody } from '../../src/logic/messages.ts'

const [a, b] = ['a', 'b'] as PeerId[]
const envelope = { lineage: undefined, term: 1, incarnation: '0011223344556677' }
const message = (to: PeerId | undefined, content: MessageBody): SendEffect => ({
  type: 'send',
  to: to as PeerId,
  after: 0,
  message: { ...envelope, ...content },
})
const news = (to: PeerId | undefined, commit: number): SendEffect =>
  message(to, { type: 'heartbeat', commit, round: 0, answer: false, hash: undefined, leading: true, idle: false })

function rig() {
  const turns: (() => void)[] = []
  const sent: SendEffect[] = []
  const clock = { turn: (task: () => void) => void turns.push(task) } as Clock
  const calls = { size: 1, isFlushDue: false }
  return {
    held: new CommitNotifier(clock, (effect) => sent.push(effect), calls),
    calls,
    sent,
    turn: (count = 1) => {
      for (let i = 0; i < count; i++) for (const task of turns.splice(0)) task()
    },
  }
}

describe('a commit notification', () => {
  it('is sent three event-loop iterations later, with the newest index for each follower', () => {
    const { held, sent, turn } = rig()
    expect([news(a, 1), news(b, 1), news(a, 2)].map((one) => held.takes(one))).toEqual([true, true, true])
    turn(2)
    expect(sent).toEqual([])
    turn()
    expect(sent).toEqual([news(b, 1), news(a, 2)])
    turn(3)
    expect(sent).toHaveLength(2)
    expect(held.takes(news(a, 3))).toBe(true)
    turn(3)
    expect(sent.at(-1)).toEqual(news(a, 3))
  })

  it('is not delayed while the leader has no call of its own', () => {
    const { held, calls } = rig()
    calls.size = 0
    expect(held.takes(news(a, 1))).toBe(false)
  })

  it('is not delayed if it carries a promise, which no later append would repeat', () => {
    const promise = news(a, 1)
    expect(rig().held.takes({ ...promise, message: { ...promise.message, stored: 2 } })).toBe(false)
  })

  it('waits for as long as calls wait for their turn, and then three iterations', () => {
    const { held, calls, sent, turn } = rig()
    held.takes(news(a, 1))
    calls.isFlushDue = true
    turn(10)
    calls.isFlushDue = false
    turn(2)
    expect(sent).toEqual([])
    turn()
    expect(sent).toEqual([news(a, 1)])
  })

  it('is replaced by an append, a regular heartbeat or a resignation to the same follower', () => {
    const append = message(a, { type: 'append', previous: { term: 1, index: 1 }, entries: [], commit: 1 })
    const heartbeat = message(a, { type: 'heartbeat', commit: 1, round: 1, answer: true, hash: 1, leading: true, idle: false })
    const resigned = message(a, { type: 'heartbeat', commit: 1, round: 0, answer: false, hash: undefined, leading: false, idle: false })
    for (const other of [append, heartbeat, resigned]) {
      const { held, sent, turn } = rig()
      held.takes(news(a, 1))
      held.takes(news(b, 1))
      expect(held.takes(other)).toBe(false)
      turn(3)
      expect(sent).toEqual([news(b, 1)])
    }
  })

  it('is forgotten when the member ends', () => {
    const { held, sent, turn } = rig()
    held.takes(news(a, 1))
    held.clear()
    turn(3)
    expect(sent).toEqual([])
  })
})
