import type { GroupsSim } from '../world/groups-sim.ts'
import type { MemberRun, MembersSim } from '../world/members-sim.ts'

/** A liveness goal: a condition that must eventually hold once all faults have healed. */
export interface Goal {
  readonly name: string
  readonly rule: string
  /** Describes why the goal does not hold yet, or returns undefined if it does. */
  missing(sim: MembersSim): string | undefined
}

const forEachGroup = (sim: MembersSim, missing: (runs: readonly MemberRun[]) => string | undefined): string | undefined => {
  for (const { index } of sim.plan.groups) {
    const problem = missing(sim.runsOf(index))
    if (problem !== undefined) return problem
  }
  return undefined
}

export const bondsUp: Goal = {
  name: 'bonds-come-back',
  rule: 'members that can reach each other are bonded, observers with everyone but observers (docs/reference/partitions.md, members)',
  missing: (sim) =>
    forEachGroup(sim, (runs) => {
      for (const a of runs) {
        const bonded = new Set(a.group.bonds.value.map(({ peerId }) => peerId))
        const lacking = runs.find((b) => b !== a && !(isObserver(a) && isObserver(b)) && !bonded.has(b.proc.peerId))
        if (lacking !== undefined) return `${a.name} has no bond with ${lacking.proc.name}`
      }
      return undefined
    }),
}

export const oneLineage: Goal = {
  name: 'one-leader-again',
  rule: 'members that can reach each other follow one leader in one lineage (docs/reference/partitions.md, lineages)',
  missing: (sim) =>
    forEachGroup(sim, (runs) => {
      const leader = runs.find(({ group }) => group.isLeader)
      if (leader === undefined) return `the group has no leader: ${runs.map((run) => describeMember(sim, run)).join('; ')}`
      const other = runs.find(({ group }) => group.leader !== leader.proc.peerId || group.lineage !== leader.group.lineage)
      return other === undefined ? undefined : `the members disagree: ${leader.name} leads, but ${describeMember(sim, other)}`
    }),
}

export const clientsServed: Goal = {
  name: 'clients-are-served',
  rule: 'a client finds a replica in the lineage that continues (docs/reference/groups.md, clients)',
  missing: (sim) => {
    const isServed = ({ group, plan }: MemberRun): boolean => group.isOnline && group.lineage === sim.runsOf(plan.index)[0]?.lineage
    const run = sim.runs.find((each) => each.isClient && each.isOpen && !isServed(each))
    return run && `${run.name} waits: ${run.group.status().missing}`
  },
}

export const viewsClosed: Goal = {
  name: 'views-are-closed',
  rule: 'a view is open only during a transfer, and a machine only while its member runs (DiskStateMachine)',
  missing: (sim) => {
    for (const { name, proc, onDisk } of (sim as GroupsSim).runs) {
      if (proc.state === 'crashed' || onDisk === undefined) continue
      if (onDisk.views.size > 0) return `${name} has an open view`
      if (proc.state === 'left' && onDisk.isOpen) return `${name} has left its machine open`
    }
    return undefined
  },
}

export const sameEverywhere: Goal = {
  name: 'everyone-catches-up',
  rule: 'every member applies everything that is committed (docs/consistency.md, promise 1)',
  missing: (sim) =>
    forEachGroup(sim, (runs) => {
      const last = Math.max(...runs.map(({ group }) => group.committed.value))
      const behind = runs.find(({ group }) => group.position.value.index !== last)
      if (behind !== undefined) return `${behind.name} has applied the log only up to index ${behind.group.position.value.index} of ${last}`
      const [first, ...others] = runs
      const different = others.find(({ digest }) => digest !== first?.digest)
      return different === undefined ? undefined : `${different.name} has a different state from ${first?.name}`
    }),
}

export const rightVoters: Goal = {
  name: 'votes-are-given',
  rule: 'present members vote, up to `maxVoters` and in odd numbers from three on; in-memory members do not vote alone with one durable member or beside three or more; absent members do not vote (docs/reference/partitions.md, members)',
  missing: (sim) =>
    forEachGroup(sim, (runs) => {
      const eligible = runs.filter((run) => !isObserver(run))
      const durable = eligible.filter(({ proc }) => proc.machine.plan.durable)
      const onlyDurable = durable.length >= 3 || (durable.length === 1 && eligible.length === 2)
      const most = Math.min((onlyDurable ? durable : eligible).length, runs[0]?.plan.maxVoters ?? 0)
      const wanted = most > 2 && most % 2 === 0 ? most - 1 : most
      const leader = runs.find(({ group }) => group.isLeader)
      const voters = leader?.group.members.value.filter(({ standing }) => standing === 'voter') ?? []
      const absent = voters.find(({ peerId }) => !runs.some(({ proc }) => proc.peerId === peerId))
      if (absent !== undefined) return `${sim.nameOf(absent.peerId)} is gone, but is still a voter`
      return voters.length === wanted ? undefined : `the group has ${voters.length} voters, but should have ${wanted}`
    }),
}

function isObserver({ proc }: MemberRun): boolean {
  return proc.machine.plan.preference === 'observer'
}

export function describeMember(sim: MembersSim, { name, group }: MemberRun): string {
  const role = group.isLeader ? 'leads' : `follows ${sim.nameOf(group.leader)}`
  const bonds = group.bonds.value.map(({ peerId }) => sim.nameOf(peerId)).join(' ')
  const { missing } = group.status()
  return `${name} ${role} in lineage ${group.lineage?.slice(0, 8)}, term ${group.term}, committed ${group.committed.value}, bonds ${bonds}${missing === undefined ? '' : ` (${missing})`}`
}
