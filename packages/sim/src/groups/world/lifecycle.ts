import { createDiscovery } from '@mosaik/discovery'
import { fileLog, type GroupEvent, type LogStore } from '@mosaik/raft'
import type { Draw } from '../../draw.ts'
import { hearsKills } from '../../form.ts'
import { MemberProcess, type MemberMachine, type MemberRun, type MembersSim, elapse } from './members-sim.ts'

const NETWORK = 'sim-groups'
const SEGMENT_BYTES = 4_096
const REPAIR_MS = 400

/** Starts a process on a machine, for the first time or again. */
export async function startMember(sim: MembersSim, machine: MemberMachine): Promise<void> {
  const { plan, proc: before } = machine
  if (before?.isOpen === true || before?.state === 'leaving' || machine.isParked === true || machine.isStarting === true) return
  machine.isStarting = true
  machine.warnings.length = 0
  const warn = (line: unknown): void => {
    machine.warnings.push(String(line))
    sim.notify((probe) => probe.onWarning?.(machine, String(line)))
  }
  const endpoint =
    before === undefined
      ? await sim.world.endpoint(NETWORK, {
          label: plan.label,
          clockSkew: machine.skewMs,
          clockRate: plan.clockRate,
          metrics: sim.gathering.metrics(),
          logger: { debug() {}, info() {}, warn, error() {} },
        })
      : await sim.world.restart(before.endpoint)
  const proc = new MemberProcess(machine, endpoint, (before?.number ?? 0) + 1, sim.now)
  machine.proc = proc
  machine.isStarting = false
  const role = plan.client === undefined ? ', observer' : ', client'
  sim.log(`start ${proc.name}${plan.durable ? `, disk ${diskOf(machine, 0)}` : ''}${plan.preference === 'observer' ? role : ''}`)
  const bootstrap = sim.machines.flatMap(({ proc: other, isParked }) =>
    other === undefined || other === proc || isParked === true ? [] : other.endpoint.addresses.slice(0, 1),
  )
  const { announceInterval, maxSkewMs } = sim.plan
  const tolerance = maxSkewMs === undefined ? {} : { maxTimeDrift: 2 * maxSkewMs + 15_000 }
  proc.discovery = await createDiscovery(endpoint, { bootstrap, announceInterval, ...tolerance })
  proc.top = sim.enter(proc)
}

/** Kills a machine's process if it runs, and starts the next one. A process that is leaving stays. */
export async function restartMember(sim: MembersSim, machine: MemberMachine): Promise<void> {
  if (machine.proc?.isOpen === true) crashMember(sim, machine.proc, false)
  if (machine.proc !== undefined) await startMember(sim, machine)
}

/** Logs the events and commits of a member's group, and passes them to the invariants. */
export function followGroup(sim: MembersSim, run: MemberRun, onFailed?: () => void): void {
  const events = run.group.events()
  const work = async (): Promise<void> => {
    for await (const event of events) {
      if (!run.isOpen && run.proc.state !== 'leaving') return
      sim.log(`${run.name}: ${groupEventText(sim, event)}`)
      if (event.type === 'superseded') sim.seen.superseded += 1
      if (event.type === 'failed') onFailed?.()
      if (event.type === 'failed' && !run.isReopening) void repair(sim, run.proc)
      sim.notify((probe) => probe.onEvent?.(run, event))
    }
  }
  void work()
  const commits = async (): Promise<void> => {
    for await (const index of run.group.committed) sim.notify((probe) => probe.onCommitted?.(run, index))
  }
  void commits()
  const positions = async (): Promise<void> => {
    for await (const { index } of run.group.position) run.highestPosition = Math.max(run.highestPosition, index)
  }
  void positions()
}

export function groupEventText(sim: MembersSim, event: GroupEvent): string {
  switch (event.type) {
    case 'leader':
      return `${sim.nameOf(event.leader)} leads in term ${event.term}`
    case 'membership':
      return `members ${event.members.map(({ peerId, standing, incarnation }) => `${sim.nameOf(peerId)}/${incarnation.slice(0, 4)} ${standing}`).join(', ')}`
    case 'lineage':
      return `lineage ${event.lineage.slice(0, 8)}${event.parent === undefined ? '' : ` from ${event.parent.slice(0, 8)} after ${event.fork}`}`
    case 'superseded':
      return `lineage ${event.lineage.slice(0, 8)} has yielded to ${event.by.slice(0, 8)}, with ${event.entries.length} commands`
    case 'failed':
      return `failed: ${event.error.stack ?? event.error.message}`
    default:
      return JSON.stringify(event)
  }
}

export function diskOf(machine: MemberMachine, group: number): string {
  const moved = machine.moved.get(group)
  return `${machine.plan.label}-${group}-${machine.wiped}${moved === undefined ? '' : `-${moved}`}`
}

/** Returns a log store on the machine's disk, or undefined if the machine has no disk. */
export function diskLog(sim: MembersSim, { machine, endpoint }: MemberProcess, group: number): LogStore | undefined {
  if (!machine.plan.durable) return undefined
  const disk = sim.world.disk(diskOf(machine, group)).mount({ clock: endpoint.clock, latency: { min: 0, max: sim.plan.diskMs } })
  delete disk.realDirectory // the machines of this world have no real files
  return fileLog('/log', { disk, segmentBytes: SEGMENT_BYTES })
}

/** Kills a process. With `power`, its machine loses power too, so unsynced data is torn or lost. */
export function crashMember(sim: MembersSim, proc: MemberProcess, power: boolean): void {
  sim.log(`${power ? 'power cut at' : 'crash of'} ${proc.name}`)
  proc.end('crashed', sim.now)
  // The kernel closes the connections of a killed process. After a power cut, peers get no such signal.
  if (!power && hearsKills(sim.plan.seed)) sim.world.crash(proc.endpoint)
  else {
    if (!power) for (const other of sim.open) sim.world.breakConnection(proc.endpoint, other.endpoint)
    sim.world.vanish(proc.endpoint)
  }
  if (proc.machine.plan.durable) {
    for (const { index } of sim.plan.groups) {
      const disk = sim.world.disk(diskOf(proc.machine, index))
      if (power) disk.cutPower()
      else disk.killAll()
    }
  }
  sim.notify((probe) => probe.onCrash?.(proc))
}

/** Replaces a machine's disks with empty ones. */
export function wipe(sim: MembersSim, machine: MemberMachine): void {
  sim.log(`wipe ${machine.plan.label}`)
  machine.isCorrupt = false
  machine.wiped += 1
  machine.before.clear()
}

/** Moves one group's directory away from a stopped machine, whose other groups keep theirs. */
export function moveAway(sim: MembersSim, machine: MemberMachine, group: number): void {
  sim.log(`move the directory of group ${group} away from ${machine.plan.label}`)
  machine.moved.set(group, (machine.moved.get(group) ?? 0) + 1)
  machine.before.delete(group)
}

/**
 * Acts as an operator after a group has failed on a node: kills the process, replaces a corrupt disk and restarts it.
 */
async function repair(sim: MembersSim, proc: MemberProcess): Promise<void> {
  await elapse(sim, REPAIR_MS)
  const { machine } = proc
  if (!proc.isOpen || machine.proc !== proc) return
  crashMember(sim, proc, false)
  if (machine.isCorrupt) wipe(sim, machine)
  await startMember(sim, machine)
}

/** Flips one bit of a file on a stopped machine's disk. Returns false if there was no data to corrupt. */
export function rot(sim: MembersSim, machine: MemberMachine, draw: Draw): boolean {
  const disk = sim.world.disk(diskOf(machine, draw.pick(sim.plan.groups).index))
  const path = draw.some(disk.paths(), 1)[0]
  const bytes = path === undefined ? new Uint8Array() : disk.read(path)
  if (path === undefined || bytes.length === 0) return false
  const at = draw.int(0, bytes.length - 1)
  sim.log(`rot byte ${at} of ${path} on the disk of ${machine.plan.label}`)
  bytes[at] = (bytes[at] as number) ^ (1 << draw.int(0, 7))
  disk.put(path, bytes)
  machine.isCorrupt = true
  sim.hasFlippedBit = true
  return true
}

/**
 * Time allowed for a member to leave gracefully, in ms. Leaving may take two election timeouts plus one second. If
 * peers do not respond, closing the group's links takes another 2 s, and closing the node's links takes 2 s more.
 */
const LEAVE_MS = 6_000
/** The same after the partition of a forced recovery, which can keep a voter without a leader for the whole timeout of 5 s. */
const LEAVE_FORCED_MS = 9_000
/** Time that a close gives the running handlers of jobs, in ms. */
const HANDLERS_MS = 4_000
/** Time for which a database without a leader then tries to end its workers and its lease, in ms. */
const RELEASE_MS = 2_000

/** Makes a process leave gracefully, and resolves when it has left. */
export async function leaveMember(sim: MembersSim, proc: MemberProcess): Promise<void> {
  sim.log(`leave ${proc.name}`)
  proc.state = 'leaving'
  const since = sim.now
  await proc.top.close()
  // The group begins to close after the running handlers, the workers and the lease have ended, or their time is over.
  const handling = Math.min(HANDLERS_MS, Math.max(0, proc.handledUntil - since))
  const releasing = Math.min(RELEASE_MS, Math.max(0, proc.groupClosedAt - since - handling))
  const took = sim.now - since - handling - releasing
  if (took > (sim.oracles.some(({ isForced }) => isForced) ? LEAVE_FORCED_MS : LEAVE_MS))
    sim.fail(
      'everything-settles',
      'close() of a group waits at most two election timeouts for its removal, and is bounded (docs/reference/partitions.md, members)',
      `close() on ${proc.name} took ${took} ms`,
    )
  await proc.discovery.close()
  await proc.endpoint.close()
  proc.end('left', sim.now)
  sim.log(`${proc.name} has left`)
}
