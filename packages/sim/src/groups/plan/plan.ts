import type { Draw } from '../../draw.ts'
import { usesGroupClients } from '../../form.ts'
import { drawMembership, drawMembersPlan, withClients } from './members.ts'
import type { PlanLimits } from './members.ts'
import { FAULTS } from './types.ts'
import type { GroupPlan, GroupsPlan } from './types.ts'

const SHAPE = {
  members: [3, 3, 3, 3, 4, 5, 5, 5, 6, 7],
  observers: [0, 0, 0, 1, 2],
  newcomers: [0, 0, 0, 1, 2],
  faults: FAULTS,
  groups: (draw: Draw): GroupPlan[] =>
    Array.from({ length: draw.pick([1, 1, 1, 1, 1, 1, 2, 2, 3]) }, (_, index) => drawGroup(draw.under(`group ${index}`), index)),
}

export function drawGroupsPlan(seed: string, limits: PlanLimits = {}): GroupsPlan {
  const plan = drawMembersPlan('groups', seed, SHAPE, limits)
  return usesGroupClients(seed) ? withClients('groups', plan) : plan
}

function drawGroup(draw: Draw, index: number): GroupPlan {
  return { keys: draw.int(3, 6), ...drawMembership(draw, index, [3, 8, 20, 4_096, 4_096]) }
}
