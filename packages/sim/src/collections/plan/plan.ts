import { createDraw, type Draw } from '../../draw.ts'
import { usesClients } from '../../form.ts'
import { drawMembership, drawMembersPlan } from '../../groups/plan/members.ts'
import type { PlanLimits } from '../../groups/plan/members.ts'
import { FAULTS, type MemberNodePlan } from '../../groups/plan/types.ts'
import { KINDS } from './types.ts'
import type { CollectionPlan, CollectionsPlan, KindName } from './types.ts'

/** The last two keys sort differently in UTF-8 than in UTF-16. */
const TEXTS = ['', 'a', 'ab', 'b', 'z', 'ü', '\uffee', '😀']
const NUMBERS = [-1e9, -2.5, -1, 0, 1, 2.5, 10, 1e9]

const SHAPE = {
  members: [3, 3, 3, 4],
  observers: [0, 1, 1, 1],
  newcomers: [0, 0, 0, 1],
  faults: FAULTS.filter((fault) => fault !== 'stale-leader' && fault !== 'throw'),
  groups: (draw: Draw): CollectionPlan[] =>
    draw.some(KINDS, draw.pick([1, 2])).map((kind, index) => drawCollection(draw.under(`collection ${index}`), kind, index)),
}

export function drawCollectionsPlan(seed: string, limits: PlanLimits = {}): CollectionsPlan {
  const plan = drawMembersPlan('collections', seed, SHAPE, limits)
  if (!usesClients(seed)) return plan
  const draw = createDraw(`collections ${seed} clients`)
  const whole = { ...plan, nodes: [...plan.nodes, ...drawClients(draw, plan.nodes.length)] }
  return draw.under('forks').chance(1 / 3) ? forking(whole) : whole
}

/** Changes a plan so that both sides of a partition continue, and later merge. Few other plans reach a merge. */
function forking(plan: CollectionsPlan): CollectionsPlan {
  return {
    ...plan,
    storage: 'memory',
    nodes: plan.nodes.map((node) => ({ ...node, durable: false })),
    groups: plan.groups.map((group) => ({ ...group, minMembers: 1, recoveryTimeout: 800 })),
    faults: ['partition', 'split', ...plan.faults.slice(0, 1)],
    faultEveryMs: 1_200,
    safetyMs: 6_000,
  }
}

function drawClients(draw: Draw, firstIndex: number): MemberNodePlan[] {
  return [true, false, ...(draw.chance(0.3) ? [true] : [])].map((wantsCopies, i) => ({
    index: firstIndex + i,
    label: `c${i}`,
    skewMs: draw.int(-2_000, 2_000),
    clockRate: draw.pick([1, 1, draw.float(0.95, 1.05)]),
    durable: false,
    preference: 'observer',
    joinAtMs: draw.chance(0.7) ? 0 : draw.int(0, 2_500),
    client: { wantsCopies },
  }))
}

function drawCollection(draw: Draw, kind: KindName, index: number): CollectionPlan {
  return {
    kind,
    keys: draw.some<string | number>(draw.chance(0.5) ? TEXTS : NUMBERS, draw.int(3, 6)),
    capacity: draw.pick([undefined, 2, 4]),
    fetchBatchSize: draw.pick([undefined, 2]),
    ...drawMembership(draw, index, [3, 3, 8, 20]),
    resubmit: true,
  }
}
