import { seededPrng } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import { expect, test } from 'vitest'
import { createCore } from '../../src/logic/core.ts'
import { applyPositionOf } from '../../src/logic/apply-position.ts'
import { optionsOf } from './cluster-parts.ts'
import { TIMING } from './cluster.ts'

test('a member is current only when its machine has applied an entry of the term, not while that entry is still being applied', () => {
  const core = createCore(optionsOf({ peerId: 'a' as PeerId, incarnation: '1' }, {}, TIMING), seededPrng('current'), undefined)
  for (let i = 0; i < 40; i++) {
    for (const effect of core.step({ type: 'tick', elapsed: 50 })) {
      if (effect.type === 'persist') core.step({ type: 'stored', write: effect.write })
    }
  }
  core.step({ type: 'tick', elapsed: 50 })
  expect(core.state.applying).toBeGreaterThan(0)
  expect(applyPositionOf(core.state).isCurrent).toBe(false)
  core.step({ type: 'applied', index: core.state.applying })
  expect(applyPositionOf(core.state).isCurrent).toBe(true)
})
