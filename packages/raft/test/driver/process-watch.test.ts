import type { PeerId } from '@mosaik/core'
import { expect, test } from 'vitest'
import { ProcessWatch } from '../../src/driver/member/process-watch.ts'
import type { State } from '../../src/logic/state.ts'

test('the groups of a node check each late process once per tick', () => {
  const members = ['a', 'b'].map((name) => ({ peerId: name as PeerId, incarnation: name }))
  const checked: number[] = []
  let ended = -1
  const processes = {
    self: Uint8Array.of(9),
    watch:
      ([id = 0]: Uint8Array) =>
      () => (checked.push(id), id === ended),
  }
  const groups = Array.from({ length: 3 }, () => new ProcessWatch(processes))
  for (const group of groups) {
    for (const [id, member] of members.entries()) {
      group.onBondUp(member)
      group.onAnnounced(member.peerId, Uint8Array.of(id))
    }
  }
  const state = { peers: new Map(), log: { configuration: { voters: members } } } as unknown as State
  const tick = (heard = new Map<PeerId, number>()) => groups.map((group) => group.takeEnded(state, heard))
  expect([tick(), checked]).toEqual([[[], [], []], [0, 1]]) // prettier-ignore
  ended = 1
  expect(tick()).toEqual(groups.map(() => [members[1]]))
  expect(checked).toEqual([0, 1, 0, 1])
})
