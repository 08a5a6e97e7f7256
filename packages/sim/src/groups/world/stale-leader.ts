import type { Draw } from '../../draw.ts'
import { change, read } from '../actors/client.ts'
import type { GroupsSim, RegisterRun } from './groups-sim.ts'
import { elapse } from './members-sim.ts'

const POLL_MS = 1
const WAIT_MS = 600
const CALL_MS = 2_000
/** The client id under which this fault's calls are recorded. No regular client uses it. */
const CLIENT = -1_000

/**
 * Creates the hardest case for reads: a new leader exists, but the old leader cannot know that.
 *
 * The old leader starts a leadership transfer, and is cut off from the network just as its successor takes over. A
 * client then writes to the new leader, and clients read from both leaders.
 */
export async function makeStaleLeader(
  sim: GroupsSim,
  old: RegisterRun,
  draw: Draw,
  cut: (run: RegisterRun, ms: number) => void,
): Promise<void> {
  const { lineage, term } = old.group
  const others = (): RegisterRun[] =>
    sim.runsOf(old.plan.index).filter((run) => run !== old && run.proc.state === 'running' && run.group.lineage === lineage)
  old.group.transferLeadership().catch(() => undefined)
  if ((await pollFor(sim, () => others().find(({ group }) => group.term > term))) === undefined || !old.group.isLeader) return
  cut(old, draw.int(300, 1_200))
  const leader = await pollFor(sim, () => others().find(({ group }) => group.isLeader))
  if (leader === undefined) return
  sim.log(`${leader.name} leads after ${old.name}, which was isolated before it could notice`)
  const key = draw.int(0, leader.plan.keys - 1)
  const fresh = ask(sim, leader, draw, key)
  await writeRegister(sim, leader, key)
  await Promise.race([Promise.all([fresh, ask(sim, old, draw, key)]), elapse(sim, CALL_MS)])
}

/** Polls `find` until it returns a value, for at most `WAIT_MS`. */
export async function pollFor<T>(sim: GroupsSim, find: () => T | undefined): Promise<T | undefined> {
  for (const until = sim.now + WAIT_MS; sim.now < until; await elapse(sim, POLL_MS)) {
    const found = find()
    if (found !== undefined) return found
  }
  return undefined
}

export function writeRegister(sim: GroupsSim, run: RegisterRun, key: number): Promise<void> {
  const id = sim.moment()
  const limits = { timeout: CALL_MS, signal: undefined }
  return change(sim, { client: CLIENT, run, kind: 'execute', changes: [{ id, key, what: 'write', value: id }], limits })
}

function ask(sim: GroupsSim, run: RegisterRun, draw: Draw, key: number): Promise<void> {
  return run.isOpen ? read(sim, run, { draw, isStrong: true, key }) : Promise.resolve()
}
