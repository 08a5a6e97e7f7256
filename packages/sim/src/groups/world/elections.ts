import type { Draw } from '../../draw.ts'
import { read } from '../actors/client.ts'
import type { GroupsSim } from './groups-sim.ts'
import type { RegisterRun } from './register-run.ts'
import { pass } from './sim.ts'
import { write } from './stale-leader.ts'

const LOOK_MS = 2
const PAUSE_MS = 700

type Disturbance = (sim: GroupsSim, leader: RegisterRun, draw: Draw) => Promise<void>

/** In three of eight seeds, disturbs the elections of the first group until the faults end. Random faults rarely hit these few milliseconds. */
export async function disturbElections(sim: GroupsSim): Promise<void> {
  const draw = sim.draw.under('elections')
  const disturb = [startRivals, cutAfterWrite, cutNextLeader][draw.int(0, 7)]
  if (disturb === undefined) return
  for (await pass(sim, draw.around(PAUSE_MS)); isOn(sim); await pass(sim, draw.around(PAUSE_MS))) {
    const leader = running(sim).find(({ group }) => group.isLeader)
    if (leader !== undefined) await disturb(sim, leader, draw)
  }
}

/** Hands leadership to two members at once, so that both stand in the same term. */
const startRivals: Disturbance = async (sim, leader, draw) => {
  for (const { life } of draw.some(others(sim, leader), 2)) {
    sim.log(`transfer leadership from ${leader.name} to the rival ${life.name}`)
    leader.group.transferLeadership(life.peerId).catch(() => undefined)
  }
}

/** Cuts off a leader that has just acknowledged a write. Reads then wait at its successor, which does not know that the write is committed. */
const cutAfterWrite: Disturbance = async (sim, leader, draw) => {
  const key = draw.int(0, leader.plan.keys - 1)
  await write(sim, leader, key)
  if (!isOn(sim)) return
  cut(sim, leader, draw.int(800, 1_500))
  await Promise.all(others(sim, leader).map((run) => read(sim, run, { draw, isStrong: true, key })))
}

/** Cuts off each new leader before the first entry of its term is committed, mostly for less than an election timeout. */
const cutNextLeader: Disturbance = async (sim, first, draw) => {
  for (let known = first.group.term; isOn(sim); await pass(sim, LOOK_MS)) {
    const leader = running(sim).find(({ group }) => group.isLeader && group.term > known)
    if (leader === undefined) continue
    known = leader.group.term
    cut(sim, leader, draw.int(100, 500))
  }
}

function isOn(sim: GroupsSim): boolean {
  return sim.phase === 'safety' && sim.violation === undefined
}

function running(sim: GroupsSim): RegisterRun[] {
  return sim.runsOf(0).filter(({ life }) => life.state === 'running')
}

function others(sim: GroupsSim, run: RegisterRun): RegisterRun[] {
  return running(sim).filter((other) => other !== run)
}

function cut(sim: GroupsSim, run: RegisterRun, ms: number): void {
  sim.log(`cut the leader ${run.name} for ${ms} ms`)
  void pass(sim, ms).then(sim.world.partition(run.life.endpoint))
}
