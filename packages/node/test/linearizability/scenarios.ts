import type { Cluster, ClusterShape } from './cluster.ts'

/** What a scenario needs for one fault. */
export interface Round {
  readonly cluster: Cluster
  /** Counts the faults from 0. */
  readonly number: number
  /** All members: the leader of one subject, then the others in random order. */
  readonly order: readonly number[]
  /** Lets the fault last for a random number of seconds in this range. */
  readonly hold: (what: string, least: number, most?: number) => Promise<void>
  /** Waits until a member that has started is ready. */
  readonly ready: (member: number) => Promise<void>
}

export interface Scenario extends ClusterShape {
  readonly name: string
  /** Whether it needs the whole machine. */
  readonly isAlone?: boolean
  /** Causes one fault and undoes it. */
  readonly fault: (round: Round) => Promise<void>
}

/** Kills the leader, a follower, a majority and all members in turn. */
async function kill({ cluster, number, order, hold }: Round): Promise<void> {
  const victims = [order.slice(0, 1), order.slice(-1), order.slice(0, cluster.quorum), order][number % 4] as readonly number[]
  await Promise.all(victims.map((member) => cluster.kill(member)))
  await hold(`SIGKILL ${victims.join()}`, 1, 8)
  await Promise.all(victims.map((member) => cluster.start(member)))
}

/** Stops the leader until it is replaced. The second fault stops all others for a minute, twice the `recoveryTimeout`. */
async function pause({ cluster, number, order, hold }: Round): Promise<void> {
  const victims = number === 1 ? order.slice(1) : order.slice(0, 1)
  for (const member of victims) cluster.signal(member, 'SIGSTOP')
  await (number === 1 ? hold(`SIGSTOP ${victims.join()}`, 60) : hold(`SIGSTOP ${victims.join()}`, 5, 10))
  for (const member of victims) cluster.signal(member, 'SIGCONT')
}

/** Cuts off the leader and a follower, the first time for longer than `recoveryTimeout`. Every other cut works in one direction only. */
async function partition({ cluster, number, order, hold }: Round): Promise<void> {
  const [few, many] = [order.slice(0, 2), order.slice(2)]
  const [outward, inward] = [number % 4 !== 3, number % 4 !== 1]
  if (outward) cluster.block(few, many)
  if (inward) cluster.block(many, few)
  const what = `cut ${few.join()} ${inward ? '<' : ''}-${outward ? '>' : ''} ${many.join()}`
  await (number === 0 ? hold(what, 45) : hold(what, 4, 20))
  cluster.heal()
}

/** Separates `few` from all other hosts, the first times for longer than `recoveryTimeout`. */
async function isolate({ cluster, number, hold }: Round, few: readonly number[]): Promise<void> {
  const many = cluster.hosts.filter((host) => !few.includes(host))
  cluster.block(few, many)
  cluster.block(many, few)
  const what = `cut off ${few.join()}`
  await (number < 2 ? hold(what, 40) : hold(what, 4, 12))
  cluster.heal()
}

/** Replaces every member by one with an empty disk. The first new member and the leader are cut off together. */
async function surge(round: Round): Promise<void> {
  const { cluster, order, hold, ready } = round
  for (const member of order) {
    await cluster.start(cluster.spare)
    await ready(cluster.spare)
    if (member === order[0]) await isolate(round, [member, cluster.spare])
    await hold(`run ${cluster.spare} beside ${member}`, 0, 3)
    await cluster.retire(member)
  }
}

/** Restarts every member on its disk, each as soon as the one before is ready. */
async function roll({ cluster, order, hold, ready }: Round): Promise<void> {
  for (const member of order) {
    await cluster.stop(member)
    await hold(`SIGTERM ${member}`, 0, 2)
    await cluster.start(member)
    await ready(member)
  }
}

function release(round: Round): Promise<void> {
  if (round.number % 2 === 0) return isolate(round, round.order.slice(0, 1))
  return round.number % 4 === 1 ? surge(round) : roll(round)
}

/**
 * Harms each replica in turn, and so the one of every client: kills it, stops it, cuts it off from all hosts, or cuts it off
 * only from the other replicas. The kills end with one of all replicas, and one of a client of each sort.
 */
async function harmReplicas({ cluster, number, order, hold, ready }: Round): Promise<void> {
  if (number % 4 === 0) {
    for (const victims of [...order.map((member) => [member]), order, cluster.clients.slice(-2)]) {
      await Promise.all(victims.map((host) => cluster.kill(host)))
      await hold(`SIGKILL ${victims.join()}`, 1, 3)
      await Promise.all(victims.map((host) => cluster.start(host).then(() => ready(host))))
    }
    return
  }
  for (const member of order) {
    if (number % 4 === 1) {
      cluster.signal(member, 'SIGSTOP')
      await hold(`SIGSTOP ${member}`, 3, 8)
      cluster.signal(member, 'SIGCONT')
    } else {
      const others = (number % 4 === 2 ? cluster.hosts : order).filter((host) => host !== member)
      cluster.block([member], others)
      cluster.block(others, [member])
      await hold(`cut ${member} <-> ${others.join()}`, 4, 10)
      cluster.heal()
    }
    await hold('no fault', 2)
  }
}

async function flood({ cluster, number }: Round): Promise<void> {
  const follower = cluster.members.find((member) => member !== cluster.leaderOf('accounts')) as number
  if (number === 0) console.log(`import: ${await cluster.ask(follower, 'import')} writes have cost no lock and no job`)
}

export const SCENARIOS: readonly Scenario[] = [
  { name: 'kills', size: 3, option: 'quorum', fault: kill },
  { name: 'pauses', size: 3, option: 'quorum', fault: pause },
  { name: 'partitions', size: 5, option: 'quorum', fault: partition },
  { name: 'releases', size: 3, option: 'replicas', fault: release },
  { name: 'clients', size: 3, clients: 4, option: 'replicas', fault: harmReplicas, isAlone: true },
  { name: 'import', size: 3, option: 'replicas', fault: flood, isAlone: true },
]
