import { createDraw, type Draw } from '../../draw.ts'
import { hasBadDays, hasResizes, hasRestores, isCombined, usesAgreedTime, usesDiskMachine, usesGroupClients } from '../../form.ts'
import { drawMembership, drawMembersPlan, forking, withClientNodes, withClients } from './members.ts'
import type { PlanLimits } from './members.ts'
import { BAD_DAYS, FAULTS } from './types.ts'
import type { GroupPlan, GroupsPlan, OnDiskPlan } from './types.ts'

const SHAPE = {
  members: [3, 3, 3, 3, 4, 5, 5, 5, 6, 7],
  observers: [0, 0, 0, 1, 2],
  newcomers: [0, 0, 0, 1, 2],
  faults: FAULTS,
  groups: (draw: Draw): GroupPlan[] =>
    Array.from({ length: draw.pick([1, 1, 1, 1, 1, 1, 2, 2, 3]) }, (_, index) => drawGroup(draw.under(`group ${index}`), index)),
}

export function drawGroupsPlan(seed: string, limits: PlanLimits = {}): GroupsPlan {
  if (hasRestores(seed)) return drawRestores(seed)
  if (isCombined(seed)) return drawCombined(seed)
  if (hasResizes(seed)) return drawResizes(seed)
  const plan = drawMembersPlan('groups', seed, SHAPE, limits)
  const whole = usesGroupClients(seed) ? withClients('groups', plan) : plan
  const timed = usesAgreedTime(seed) ? withTime(whole) : whole
  if (!usesDiskMachine(seed)) return timed
  return hasBadDays(seed) ? withBadDays(withDiskMachines(timed)) : withDiskMachines(timed)
}

/** Lets the machines ask for the time, under clocks that may be over a minute apart. Half of these plans fork. */
function withTime(given: GroupsPlan): GroupsPlan {
  const draw = createDraw(`groups ${given.seed} with time`)
  const plan = draw.chance(0.5) ? forking(given) : given
  const maxSkewMs = draw.pick([2_000, 60_000, 60_000])
  return {
    ...plan,
    usesTime: true,
    maxSkewMs,
    nodes: plan.nodes.map((node) => ({ ...node, skewMs: draw.int(-maxSkewMs, maxSkewMs) })),
    faults: [...plan.faults, 'step', 'transfer'],
  }
}

/** Gives every member a disk. The faults last longer and the logs are shorter, so that faults meet many transfers. */
function withDiskMachines(plan: GroupsPlan): GroupsPlan & { readonly onDisk: OnDiskPlan } {
  const draw = createDraw(`groups ${plan.seed} on disk`)
  const forcesRecovery = draw.chance(0.35)
  const quorum = draw.chance(forcesRecovery ? 0.8 : 0.2) ? 1 : 2
  return {
    ...plan,
    storage: 'durable',
    nodes: plan.nodes.map((node) => ({ ...node, durable: node.client === undefined })),
    groups: plan.groups.map((group) => ({
      ...group,
      maxVoters: Math.min(group.maxVoters, 5),
      retention: draw.pick([3, 8, group.retention]),
    })),
    safetyMs: plan.safetyMs + (forcesRecovery ? 8_000 : 4_000),
    faultEveryMs: 2 * plan.faultEveryMs,
    onDisk: { replicas: 3, quorum, cuts: draw.pick([0.3, 1, 1]), errors: draw.pick([0, 1]), forcesRecovery },
  }
}

/** Adds one to three bad days. A migration needs time for its rollout, and level 3 for its verdict. */
function withBadDays(plan: GroupsPlan & { readonly onDisk: OnDiskPlan }): GroupsPlan {
  const draw = createDraw(`groups ${plan.seed} bad days`)
  const badDays = draw.some(BAD_DAYS, draw.pick([1, 1, 2, 2, 3]))
  const migration = badDays.includes('migration') && { usesTime: true, safetyMs: plan.safetyMs + 4_000, thinkMs: 2 * plan.thinkMs }
  return { ...plan, ...migration, onDisk: { ...plan.onDisk, badDays } }
}

/** Six machines for one group that discards commands. No fault destroys a disk, so only the lineages' rules can lose a command. */
function drawResizes(seed: string): GroupsPlan & { readonly onDisk: OnDiskPlan } {
  const faults = ['partition', 'break', 'pause', 'restart', 'transfer'] as const
  const plan = withDiskMachines(drawMembersPlan('groups', seed, { ...SHAPE, members: [6], observers: [0], newcomers: [0], faults }, {}))
  return {
    ...plan,
    nodes: plan.nodes.map((node) => ({ ...node, joinAtMs: 0 })),
    groups: plan.groups.slice(0, 1).map((group) => ({ ...group, minMembers: 1, resubmit: false })),
    clients: 3,
    hasBursts: false,
    safetyMs: plan.safetyMs + 6_000,
    faultEveryMs: 3 * plan.faultEveryMs,
    onDisk: { ...plan.onDisk, cuts: 0.3, forcesRecovery: false, resizes: true },
  }
}

/** Adds bad days and clients to the changes of `replicas`. Both make calls wait, so more callers keep each lineage written to. */
function drawCombined(seed: string): GroupsPlan {
  return { ...withBadDays(withClientNodes('groups', drawResizes(seed))), clients: 8 }
}

/** One group that discards commands. No fault destroys a disk, so only a restored volume can lose a command. */
function drawRestores(seed: string): GroupsPlan {
  const faults = ['partition', 'break', 'pause', 'restart', 'transfer'] as const
  const shape = { ...SHAPE, members: [3, 3, 3, 3, 3, 5], observers: [0], newcomers: [0], faults }
  const plan = withDiskMachines(drawMembersPlan('groups', seed, shape, {}))
  return {
    ...plan,
    nodes: plan.nodes.map((node) => ({ ...node, joinAtMs: 0 })),
    groups: plan.groups.slice(0, 1).map((group) => ({ ...group, minMembers: 1, resubmit: false })),
    hasBursts: false,
    safetyMs: plan.safetyMs + 14_000,
    faultEveryMs: 3 * plan.faultEveryMs,
    onDisk: { ...plan.onDisk, quorum: 2, cuts: 0.1, forcesRecovery: false, restores: true },
  }
}

function drawGroup(draw: Draw, index: number): GroupPlan {
  return { keys: draw.int(3, 6), ...drawMembership(draw, index, [3, 8, 20, 4_096, 4_096]) }
}
