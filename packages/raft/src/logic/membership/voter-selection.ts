import type { Voter } from '../configuration.ts'

// This file decides who should vote, from plain facts about the members. `candidates.ts` collects those facts, and
// `reconfiguration.ts` moves the configuration towards the result, one voter at a time.

/** Number of members on disk from which those in memory get no vote. */
const ENOUGH_DISKS = 3

/**
 * A member's availability, as the leader sees it.
 * - `ready`: a voter that responds, or a learner that has caught up.
 * - `new`: a learner that has caught up, but may still turn out to be a short-lived program.
 * - `behind`: a learner that has not caught up.
 * - `silent`: a voter that has not responded for less than `memberGrace`.
 * - `leaving`: a member that is closing, and still responds.
 * - `absent`: a voter that has left or has been silent for longer, and may return with its log.
 * - `gone`: a voter that cannot return.
 * - `observer`: a member that never votes.
 */
export type VoterPresence = 'ready' | 'new' | 'behind' | 'silent' | 'leaving' | 'absent' | 'gone' | 'observer'

/** The share of its memory limit that a node uses, in tenths. Only the steps that affect the voters are announced. */
export type MemoryUse = 0 | 7 | 8 | 10

/** Returns the step for a used share of the limit. Below the limit, a step ends 2 % late, so that it is rarely announced. */
export function memoryUseOf(share: number, before: MemoryUse): MemoryUse {
  if (share >= 1) return 10
  return ([8, 7] as const).find((step) => share >= step / 10 - (before >= step ? 0.02 : 0)) ?? 0
}

/** The facts that decide whether a member votes. */
export interface VoterCandidate extends Voter {
  readonly presence: VoterPresence
  readonly isVoter: boolean
  readonly isLeader: boolean
  /** Undefined for a member that is its own zone. */
  readonly zone: string | undefined
  /** In bytes. Undefined if the member has not announced it. */
  readonly memoryLimit: number | undefined
  readonly memoryUse: MemoryUse
  /** See `joinTimeOf`. */
  readonly joinedAt: number
  /** See `electionDelayFactor`. */
  readonly delayFactor: number
  /** Time since the voter was last connected, in ms. 0 while it is. */
  readonly absence: number
}

export interface VoterPolicy {
  readonly replicas?: number | undefined
  readonly quorum: number
  readonly maxVoters: number
  /** Whether only members on disk may vote. See `Configuration.isMixed` and `awaitsSecondDisk`. */
  readonly isMixed: boolean
  /** The numbers of voters, and of voters on disk, up to which `new` members need not wait. */
  readonly vacancy: { readonly places: number; readonly disks: number } | undefined
}

/** Why a member gets no vote. Besides a {@link VoterPresence}, that is the first step of `chooseVoters` that it fails. */
export type Exclusion = Exclude<VoterPresence, 'ready'> | 'memory' | 'full' | 'room' | 'zone' | 'rank'

export interface VoterChoice {
  /** The members that should vote, best first. */
  readonly voters: readonly VoterCandidate[]
  readonly excluded: ReadonlyMap<VoterCandidate, Exclusion>
}

/** Returns the number of members that the group normally has, and that should be a majority by themselves. */
export function coreSize({ replicas, quorum }: Pick<VoterPolicy, 'replicas' | 'quorum'>): number {
  return replicas ?? Math.max(ENOUGH_DISKS, 2 * quorum - 1)
}

/** Returns how many of `eligible` members vote: an odd number, unless they are two or exactly `replicas`. */
export function seatCount(eligible: number, { replicas, maxVoters }: Pick<VoterPolicy, 'replicas' | 'maxVoters'>): number {
  const most = Math.min(eligible, maxVoters, 2 * (replicas ?? Infinity) - 1)
  return most <= 2 || most % 2 === 1 || most === replicas ? most : most - 1
}

/** Returns the members that should vote. The result does not depend on the order of `members`. */
export function chooseVoters(members: readonly VoterCandidate[], policy: VoterPolicy): VoterChoice {
  const excluded = new Map<VoterCandidate, Exclusion>()
  let pool = members.toSorted(byRank)
  const exclude = (isOut: (member: VoterCandidate) => boolean, why?: Exclusion): void => {
    for (const member of pool) if (isOut(member)) excluded.set(member, why ?? (member.presence as Exclusion))
    pool = pool.filter((member) => !excluded.has(member))
  }

  exclude((member) => (member.isVoter ? member.presence === 'gone' : !responds(member)))
  if (policy.isMixed) exclude(({ durable }) => !durable, 'memory')
  // A full voter stops all writes that add data. Once one does, a group must still be able to replace its voters.
  const staying = pool.filter((member) => member.isVoter && responds(member))
  if (staying.length > 0 && !staying.some(isFull)) exclude((member) => !member.isVoter && isFull(member), 'full')

  const voting = members.filter(({ isVoter }) => isVoter)
  const seated = new Set(withKeptSeats(withNewcomers(established(pool), pool, voting, policy), pool, voting, policy))
  exclude((member) => !seated.has(member))
  // Beside one disk, a second voter in memory would only be a second member that must not fail.
  const disks = countDisks(pool)
  if (disks >= ENOUGH_DISKS || (disks === 1 && pool.length === 2)) exclude(({ durable }) => !durable, 'memory')

  const shortage = shortagesOf(pool)
  const core = pick(pool, coreSize(policy), shortage)
  const limit = Math.min(...core.flatMap(({ memoryLimit }) => memoryLimit ?? []))
  const worst = Math.max(...core.map(shortage))
  const lacksRoom = (member: VoterCandidate): boolean =>
    (limit < Infinity && (member.memoryLimit ?? limit) < limit) || shortage(member) > worst || (isFull(member) && !member.isVoter)
  exclude((member) => !core.includes(member) && lacksRoom(member), 'room')

  const best = pick(pool, seatCount(pool.length, policy), shortage)
  exclude((member) => !best.includes(member), 'rank')
  const voters = withoutZoneMajority(best, coreSize(policy))
  exclude((member) => !voters.includes(member), 'zone')
  return { voters, excluded }
}

function responds({ presence }: VoterCandidate): boolean {
  return presence === 'ready' || presence === 'new'
}

function isFull({ memoryUse }: VoterCandidate): boolean {
  return memoryUse === 10
}

function countDisks(members: readonly VoterCandidate[]): number {
  return members.filter(({ durable }) => durable).length
}

/**
 * Returns the members that are ready, and the silent voters that the group still waits for. It does not wait for one
 * that has a replacement, or while a voter is leaving, because the remaining voters might then lack a majority.
 */
function established(pool: readonly VoterCandidate[]): VoterCandidate[] {
  const learners = pool.filter(({ isVoter }) => !isVoter)
  const isAwaited = (voter: VoterCandidate): boolean =>
    !pool.some(({ presence }) => presence === 'leaving') && !learners.some(({ durable }) => durable || !voter.durable)
  return pool.filter((member) => member.presence === 'ready' || (member.presence === 'silent' && isAwaited(member)))
}

/**
 * Adds the new members that the group needs now: to replace voters, or to reach `replicas`. The others wait, because a
 * short-lived program could become a voter, exit, and leave the group without a majority.
 */
function withNewcomers(
  seated: VoterCandidate[],
  pool: readonly VoterCandidate[],
  voters: readonly VoterCandidate[],
  policy: VoterPolicy,
): VoterCandidate[] {
  const { replicas = 0, quorum, vacancy } = policy
  const places = Math.max(voters.length, vacancy?.places ?? 0, replicas)
  const disks = Math.max(countDisks(voters), vacancy?.disks ?? 0, quorum > 1 ? Math.max(replicas, 2 * quorum - 1) : 0)
  const newcomers = pool.filter(({ presence }) => presence === 'new')
  // Two voters need both, so a sole voter takes newcomers only in pairs. A quorum needs a second disk in any case.
  const isPair = seated.length === 1 && newcomers.length === 1
  const all = [...seated]
  for (const member of newcomers) {
    const isNeeded = all.length < places || (member.durable && countDisks(all) < disks)
    if (isNeeded && (!isPair || (member.durable && quorum > 1))) all.push(member)
  }
  return all
}

/**
 * Adds the voters on disk that keep their seats while they are away. Any two of three voters on disk can write, whereas
 * two voters need both. So such a seat goes only to a replacement on disk, or in a scale-down.
 */
function withKeptSeats(
  seated: VoterCandidate[],
  pool: readonly VoterCandidate[],
  voters: readonly VoterCandidate[],
  policy: VoterPolicy,
): VoterCandidate[] {
  const hasEnoughDisks = countDisks(voters) >= ENOUGH_DISKS
  // A leaving voter would take the majority with it, although enough members stay to continue.
  const losesMajority = (some: readonly VoterCandidate[]): boolean =>
    some.some(({ presence }) => presence === 'leaving') && some.filter(responds).length <= some.length / 2
  // Voters in memory cannot save that majority, because the kept seats would displace them.
  const onDisk = voters.filter(({ durable }) => durable)
  const isScalingDown = (losesMajority(voters) || losesMajority(onDisk)) && pool.filter(responds).length >= policy.quorum
  if (isScalingDown || !(hasEnoughDisks || policy.isMixed)) return seated
  const seats = Math.max(coreSize(policy), hasEnoughDisks ? ENOUGH_DISKS : 0)
  const away = pool.filter((member) => member.isVoter && member.durable && !seated.includes(member))
  return [...seated, ...away.slice(0, Math.max(0, seats - countDisks(seated)))]
}

/**
 * Returns, for each member, how many members of its kind of store have clearly more room. That is 0 up to 80 % of a
 * voter's limit and 70 % of a learner's, so that a seat does not move back and forth.
 */
function shortagesOf(pool: readonly VoterCandidate[]): (member: VoterCandidate) => number {
  const shortages = new Map<VoterCandidate, number>()
  for (const member of pool) {
    const use = member.memoryUse + (member.isVoter ? 0 : 1)
    const hasMoreRoom = (other: VoterCandidate): boolean =>
      other.memoryUse <= use - 2 || (other.memoryUse <= member.memoryUse && (other.memoryLimit ?? 0) > (member.memoryLimit ?? Infinity))
    if (use >= 8)
      shortages.set(member, pool.filter((other) => other.durable === member.durable && responds(other) && hasMoreRoom(other)).length)
  }
  return (member) => shortages.get(member) ?? 0
}

/**
 * Picks the `count` best members of a pool that is sorted `byRank`. The ranking is: a disk; availability; room in
 * memory; the zone with the fewest members picked so far; age.
 */
function pick(pool: readonly VoterCandidate[], count: number, shortage: (member: VoterCandidate) => number): VoterCandidate[] {
  const rest = [...pool]
  const picked: VoterCandidate[] = []
  const crowd = ({ zone }: VoterCandidate): number => (zone === undefined ? 0 : picked.filter((member) => member.zone === zone).length)
  const isBetter = (a: VoterCandidate, b: VoterCandidate): boolean =>
    (byFitness(a, b) || shortage(a) - shortage(b) || crowd(a) - crowd(b)) < 0
  while (picked.length < count && rest.length > 0) {
    const best = rest.reduce((a, b) => (isBetter(b, a) ? b : a))
    picked.push(best)
    rest.splice(rest.indexOf(best), 1)
  }
  return picked
}

/**
 * Drops the last voters, down to three, if then no zone holds a majority. With fewer than three zones, one always does.
 * While there are more than `core` voters, those that do not respond count as lost with every zone.
 */
function withoutZoneMajority(voters: readonly VoterCandidate[], core: number): readonly VoterCandidate[] {
  for (let count = voters.length; count >= 3; count -= 1 + (count % 2)) {
    const some = voters.slice(0, count)
    const lostWith = (zone: string): number => some.filter((other) => other.zone === zone || (count > core && !responds(other))).length
    if (!some.some(({ zone }) => zone !== undefined && lostWith(zone) > count / 2)) return some
  }
  return voters
}

function byFitness(a: VoterCandidate, b: VoterCandidate): number {
  return Number(b.durable) - Number(a.durable) || Number(responds(b)) - Number(responds(a)) || a.absence - b.absence
}

/** The ranking without room and zones. Among members of one age, it avoids needless changes. */
export function byRank(a: VoterCandidate, b: VoterCandidate): number {
  return (
    byFitness(a, b) ||
    a.joinedAt - b.joinedAt ||
    Number(b.isLeader) - Number(a.isLeader) ||
    Number(b.isVoter) - Number(a.isVoter) ||
    (a.delayFactor === b.delayFactor ? 0 : a.delayFactor - b.delayFactor) ||
    (a.peerId < b.peerId ? -1 : 1)
  )
}
