import type { Draw } from '../../draw.ts'
import { read } from '../actors/client.ts'
import type { GroupsSim, RegisterRun } from './groups-sim.ts'
import { elapse } from './members-sim.ts'
import { pollFor, writeRegister } from './stale-leader.ts'

const POLL_MS = 2
const PAUSE_MS = 700
/** One-way latency of a slowed network path, in ms. A round trip then takes several heartbeat intervals. */
const SLOW_MS = 150

type Disturbance = (sim: GroupsSim, leader: RegisterRun, draw: Draw) => Promise<void>

/**
 * Injects faults that are timed to the elections of the first group, until the fault phase ends. Random faults would
 * rarely hit the few milliseconds that an election takes. Only five of every eight seeds use these faults.
 */
export async function disturbElections(sim: GroupsSim): Promise<void> {
  const draw = sim.draw.under('elections')
  const disturb = [startRivals, cutAfterWrite, cutNextLeader, returnOldLeader, slowProbe][draw.int(0, 7)]
  if (disturb === undefined) return
  for (await elapse(sim, draw.around(PAUSE_MS)); isOn(sim); await elapse(sim, draw.around(PAUSE_MS))) {
    const leader = running(sim).find(({ group }) => group.isLeader)
    if (leader !== undefined) await disturb(sim, leader, draw)
  }
}

/** Transfers leadership to two members at once, so that both campaign in the same term. */
const startRivals: Disturbance = async (sim, leader, draw) => {
  for (const { proc } of draw.some(others(sim, leader), 2)) {
    sim.log(`transfer leadership from ${leader.name} to the rival ${proc.name}`)
    leader.group.transferLeadership(proc.peerId).catch(() => undefined)
  }
}

/**
 * Tests that a new leader does not serve stale reads. It isolates the leader right after that leader has acknowledged a
 * write, and then reads the written key on the other members.
 *
 * Those members elect a new leader, which does not yet know that the write is committed. The new leader must delay the
 * reads until it knows, or they would miss the write.
 */
const cutAfterWrite: Disturbance = async (sim, leader, draw) => {
  const key = draw.int(0, leader.plan.keys - 1)
  await writeRegister(sim, leader, key)
  if (!isOn(sim)) return
  cut(sim, leader, draw.int(800, 1_500))
  await Promise.all(others(sim, leader).map((run) => read(sim, run, { draw, isStrong: true, key })))
}

/**
 * Isolates each new leader before the first entry of its term is committed. The isolation usually lasts less than an
 * election timeout.
 */
const cutNextLeader: Disturbance = async (sim, present, draw) => {
  for (let known = present.group.term; isOn(sim); await elapse(sim, POLL_MS)) {
    const leader = running(sim).find(({ group }) => group.isLeader && group.term > known)
    if (leader === undefined) continue
    known = leader.group.term
    cut(sim, leader, draw.int(100, 500))
  }
}

/**
 * Reproduces figure 8 of the Raft paper: two leaders each append a different entry at the same index, and the first one
 * is re-elected.
 */
const returnOldLeader: Disturbance = async (sim, old, draw) => {
  const { term } = old.group
  const rejoin = cut(sim, old, 1_500)
  const written = writeRegister(sim, old, 0)
  await elapse(sim, 300)
  const inNextTerm = (): RegisterRun[] => others(sim, old).filter(({ group }) => group.term > term)
  const candidate = await pollFor(sim, () => inNextTerm()[0])
  const isAsking = await pollFor(sim, () => inNextTerm()[1])
  if (candidate !== undefined && isAsking !== undefined && isOn(sim)) {
    sim.log(`cut the outgoing traffic of the candidate ${candidate.name}, and let ${old.name} return`)
    void elapse(sim, draw.int(1_000, 1_500)).then(sim.world.partition(candidate.proc.endpoint, undefined, { oneWay: true }))
    await pollFor(sim, () => candidate.group.isLeader || undefined)
  }
  rejoin()
  await written
}

/**
 * Makes a follower receive committed entries twice:
 * 1. The follower is cut off from the leader, so that it lags behind.
 * 2. Leadership moves to a member whose network path to that follower is slow.
 * 3. The new leader sends the follower an append, to find out where their logs match.
 * 4. The reply is late, so the leader sends the same append again.
 */
const slowProbe: Disturbance = async (sim, old, draw) => {
  const voters = old.group.members.value.filter(({ standing }) => standing === 'voter').map(({ peerId }) => peerId)
  const following = others(sim, old).filter(({ group, proc }) => group.leader === old.proc.peerId && voters.includes(proc.peerId))
  const [heir, follower] = draw.some(following, 2)
  if (heir === undefined || follower === undefined) return
  const { min, max } = sim.plan.world.latency
  sim.log(`slow ${heir.name} – ${follower.name}, cut ${old.name} – ${follower.name}, and transfer leadership to ${heir.name}`)
  sim.world.shapePath(heir.proc.endpoint, follower.proc.endpoint, { latency: SLOW_MS })
  void elapse(sim, 1_000).then(sim.world.partition(old.proc.endpoint, follower.proc.endpoint))
  await writeRegister(sim, old, 0)
  if (old.isOpen && isOn(sim)) old.group.transferLeadership(heir.proc.peerId).catch(() => undefined)
  await elapse(sim, 1_000)
  sim.world.shapePath(heir.proc.endpoint, follower.proc.endpoint, { latency: (min + max) / 2 })
}

function isOn(sim: GroupsSim): boolean {
  return sim.phase === 'safety' && sim.violation === undefined
}

function running(sim: GroupsSim): RegisterRun[] {
  return sim.runsOf(0).filter(({ proc }) => proc.state === 'running')
}

function others(sim: GroupsSim, run: RegisterRun): RegisterRun[] {
  return running(sim).filter((other) => other !== run)
}

/** Isolates a member for `ms`. Returns a function that ends the isolation early. */
function cut(sim: GroupsSim, run: RegisterRun, ms: number): () => void {
  sim.log(`cut the leader ${run.name} for ${ms} ms`)
  const rejoin = sim.world.partition(run.proc.endpoint)
  void elapse(sim, ms).then(rejoin)
  return rejoin
}
