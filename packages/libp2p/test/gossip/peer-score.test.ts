import { expect, test } from 'vitest'
import { createPeerScore, PEER_SCORE_LIMITS } from '../../src/gossip/peer-score.ts'

const limits = { rate: 10, burst: 5, halfLife: 1000, peers: 2 }

test('a sender may burst, then speaks at the rate', () => {
  const peerScore = createPeerScore(limits)
  expect([1, 2, 3, 4, 5, 6].map(() => peerScore.allow('a', 0))).toEqual([true, true, true, true, true, false])
  expect(peerScore.allow('b', 0)).toBe(true)
  expect(peerScore.allow('a', 100)).toBe(true)
  expect(peerScore.allow('a', 100)).toBe(false)
  expect([1, 2, 3, 4, 5, 6].map(() => peerScore.allow('a', 60_000))).toEqual([true, true, true, true, true, false])
})

test('penalties add up and halve every half-life', () => {
  const peerScore = createPeerScore(limits)
  expect(peerScore.penalty('a', 0)).toBe(0)
  peerScore.penalize('a', 4, 0)
  peerScore.penalize('a', 4, 0)
  expect(peerScore.penalty('a', 1000)).toBeCloseTo(4)
  expect(peerScore.penalty('a', 3000)).toBeCloseTo(1)
})

test('it remembers as many peers as it may, the latest ones', () => {
  const peerScore = createPeerScore(limits)
  for (const peer of ['a', 'b', 'a', 'c']) peerScore.penalize(peer, 1, 0)
  expect(peerScore.size).toBe(2)
  expect([peerScore.penalty('a', 0), peerScore.penalty('b', 0), peerScore.penalty('c', 0)]).toEqual([2, 0, 1])
})

test('a neighbour is not penalized for forwarding the messages of ten thousand nodes that start at once', { tags: ['slow'] }, () => {
  const peerScore = createPeerScore(PEER_SCORE_LIMITS)
  for (let message = 0; message < 4 * 10_000; message++) expect(peerScore.allow('neighbour', 0)).toBe(true)
})
