import { createDraw } from '../../draw.ts'
import type { Draw } from '../../draw.ts'
import type { FaultName, MembershipPlan, MembersPlan, MemberNodePlan } from './types.ts'

export interface PlanLimits {
  /** The exact number of nodes, observers included. */
  readonly nodes?: number
}

/**
 * The scenario parameters in which the `groups` and `collections` simulations differ. Each list holds the values to
 * choose from at random; repeating a value makes it more likely.
 */
export interface PlanShape<Group extends MembershipPlan> {
  readonly members: readonly number[]
  readonly observers: readonly number[]
  readonly newcomers: readonly number[]
  readonly faults: readonly FaultName[]
  readonly groups: (draw: Draw) => readonly Group[]
}

/** Generates a random test scenario from the seed, for the simulation called `name`. */
export function drawMembersPlan<Group extends MembershipPlan>(
  name: string,
  seed: string,
  shape: PlanShape<Group>,
  limits: PlanLimits,
): MembersPlan & { readonly groups: readonly Group[] } {
  const draw = createDraw(`${name} ${seed}`)
  const min = draw.float(0.2, 6)
  const storage = draw.pick(['memory', 'memory', 'memory', 'durable', 'durable', 'durable', 'mixed'] as const)
  return {
    seed,
    world: {
      latency: { min, max: min + draw.pick([1, 10, 30]) },
      jitter: draw.pick([0, 0.1, 0.8]),
      bandwidth: draw.pick([2e6, 125e6]),
      loss: draw.pick([0, 0, 0.02, 0.1, 0.3]),
    },
    announceInterval: 5_000,
    nodes: drawNodes(draw.under('nodes'), storage, shape, limits.nodes),
    groups: shape.groups(draw),
    storage,
    diskMs: draw.pick([1, 10, 40]),
    clients: draw.int(4, 8),
    thinkMs: draw.pick([80, 150, 300]),
    hasBursts: draw.under('bursting').chance(0.5),
    safetyMs: draw.chance(0.2) ? draw.int(5_000, 9_000) : draw.int(2_500, 4_500),
    faultEveryMs: draw.pick([300, 600, 1_200]),
    faults: draw.some(shape.faults, draw.pick([1, 2, 3, 4, 6, 10, shape.faults.length])),
  }
}

export function drawMembership(draw: Draw, index: number, retention: readonly number[]): MembershipPlan {
  return {
    index,
    maxVoters: draw.pick([5, 5, 5, 3, 7]),
    minMembers: draw.pick([1, 1, 2, 3]),
    retention: draw.pick(retention),
    memberGrace: draw.pick([1_200, 1_200, undefined]),
    recoveryTimeout: draw.pick([1_500, 2_500, undefined]),
    bootstrapDelay: draw.pick([undefined, undefined, undefined, 1_000, 3_000]),
    resubmit: draw.chance(0.5),
  }
}

function drawNodes(
  draw: Draw,
  storage: MembersPlan['storage'],
  shape: Pick<PlanShape<MembershipPlan>, 'members' | 'observers' | 'newcomers'>,
  wanted: number | undefined,
): MemberNodePlan[] {
  const members = draw.pick(shape.members)
  const observers = draw.pick(shape.observers)
  const newcomers = draw.pick(shape.newcomers)
  const count = wanted ?? members + observers + newcomers
  return Array.from({ length: count }, (_, index) => {
    const mine = draw.under(`node ${index}`)
    const isObserver = wanted === undefined ? index >= members && index < members + observers : index >= 3 && mine.chance(0.3)
    const isLate = wanted === undefined && index >= members + observers
    return {
      index,
      label: `n${index}`,
      skewMs: Math.round(mine.float(-2_000, 2_000)),
      clockRate: mine.pick([1, 1, mine.float(0.95, 1.05)]),
      durable: storage === 'durable' || (storage === 'mixed' && mine.chance(0.5)),
      preference: isObserver ? 'observer' : mine.chance(0.15) ? { reluctant: mine.pick([1.5, 3]) } : 'normal',
      joinAtMs: isLate ? mine.int(1_000, 4_000) : mine.chance(0.7) ? 0 : mine.int(0, 1_500),
    }
  })
}

/** Adds two or three nodes that are clients to a plan of the simulation called `name`. */
export function withClientNodes<Plan extends MembersPlan>(name: string, plan: Plan): Plan {
  return { ...plan, nodes: [...plan.nodes, ...drawClients(createDraw(`${name} ${plan.seed} clients`), plan.nodes.length)] }
}

/** Like `withClientNodes`, and makes a third of the plans fork. */
export function withClients<Plan extends MembersPlan>(name: string, plan: Plan): Plan {
  const whole = withClientNodes(name, plan)
  return createDraw(`${name} ${plan.seed} clients forks`).chance(1 / 3) ? forking(whole) : whole
}

/** Changes a plan so that both sides of a partition continue, and later merge. Few other plans reach a merge. */
export function forking<Plan extends MembersPlan>(plan: Plan): Plan {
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
