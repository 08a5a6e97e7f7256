import { isDeepStrictEqual } from 'node:util'
import { MosaikError } from '@mosaik/core'
import { FAILS_ALONE, type CallConditions, optionsOf, UNENCODABLE } from '../../calls.ts'
import type { Draw } from '../../draw.ts'
import type { GroupsSim, RegisterCall, RegisterRun } from '../world/groups-sim.ts'
import type { CallState } from '../world/members-sim.ts'
import type { BurstCalls } from './bursts.ts'
import { checkIsolation, drawLimits, outcomeOfFailedCall, checkSettles } from './calling.ts'
import type { RegisterChange, RegisterReply } from './register.ts'

export async function callRegisters(sim: GroupsSim, client: number, run: RegisterRun, draw: Draw): Promise<void> {
  const what = draw.float(0, 1)
  if (what < 0.25) return read(sim, run, { draw, isStrong: run.isClient || draw.chance(0.75), key: draw.int(0, run.plan.keys - 1) })
  const kind = what < 0.8 ? 'execute' : what < 0.9 || run.isClient ? 'batch' : 'feed'
  await change(sim, { client, run, kind, changes: drawChanges(sim, run, draw, kind), limits: drawLimits(sim, draw) })
}

export function registerBurstCalls(sim: GroupsSim): BurstCalls<RegisterRun> {
  return {
    write: (client, run, draw, limits) => {
      const kind = draw.chance(0.75) ? 'execute' : run.isClient ? 'batch' : draw.pick(['feed', 'feed', 'batch'] as const)
      const changes = drawChanges(sim, run, draw, kind)
      const extra = limits.flaw === 'unencodable' ? UNENCODABLE : limits.padding && 'x'.repeat(limits.padding)
      if (extra !== undefined) Object.assign(draw.pick(changes), { extra })
      return change(sim, { client, run, kind, changes, limits })
    },
    readStrongly: (run, draw, limits) => read(sim, run, { draw, isStrong: true, key: draw.int(0, run.plan.keys - 1), limits }),
  }
}

function drawChanges(sim: GroupsSim, run: RegisterRun, draw: Draw, kind: RegisterCall['kind']): RegisterChange[] {
  return Array.from({ length: kind === 'batch' ? draw.int(2, 4) : 1 }, () => drawChange(sim, run, draw))
}

function drawChange(sim: GroupsSim, run: RegisterRun, draw: Draw): RegisterChange {
  const id = sim.moment()
  const key = draw.int(0, run.plan.keys - 1)
  const what = draw.pick(['write', 'write', 'add', 'add', 'swap'] as const)
  if (what === 'add') return { id, key, what }
  if (what === 'write') return { id, key, what, value: id }
  // A `swap` is a compare-and-swap. Its expected value (`from`) is the one that this member currently sees, which may
  // be stale.
  return { id, key, what, from: run.machine.query(key).value, value: id }
}

export interface Asking {
  readonly client: number
  readonly run: RegisterRun
  readonly kind: RegisterCall['kind']
  /** The single command, or the commands of a batch. */
  readonly changes: readonly RegisterChange[]
  readonly limits: CallConditions
}

export async function change(sim: GroupsSim, { client, run, kind, changes, limits }: Asking): Promise<void> {
  const calledAt = sim.moment()
  const calls = changes.map(
    (one, offset): RegisterCall => ({
      run, client, change: one, kind, offset, calledAt, endedAt: Number.POSITIVE_INFINITY, state: 'pending', index: 0, lineage: undefined,
      reply: undefined,
    }), // prettier-ignore
  )
  for (const call of calls) sim.record(call)
  const { lineage, term } = run.group
  const settle = (state: CallState, index = 0, replies: readonly RegisterReply[] = []): void => {
    const endedAt = sim.moment()
    calls.forEach((call, i) => {
      Object.assign(call, {
        state,
        index,
        lineage: run.group.lineage,
        term: run.group.lineage === lineage && run.group.term === term ? term : undefined,
        reply: replies[i],
        endedAt: state === 'done' ? endedAt : Number.POSITIVE_INFINITY,
      })
      sim.notify((probe) => probe.onCalled?.(call))
    })
  }
  const what = `${kind} of change ${changes[0]?.id}`
  const work = checkIsolation(sim, run, perform(run, kind, changes, limits), what, limits).then(
    ({ index, replies }) => settle('done', index, replies),
    (error: unknown) => {
      const commands = MosaikError.is(error, 'ERR_OFFLINE') || MosaikError.is(error, 'ERR_UNKNOWN') ? error.commands : changes
      if (!isDeepStrictEqual(commands, changes))
        sim.fail(
          'calls-fail-alone',
          FAILS_ALONE,
          `${what} at ${run.name} reported commands that differ from the ones that it had submitted`,
        )
      settle(outcomeOfFailedCall(sim, run, limits, error))
    },
  )
  await checkSettles(sim, run, work, what, limits.timeout)
}

async function perform(
  run: RegisterRun,
  kind: RegisterCall['kind'],
  changes: readonly RegisterChange[],
  limits: CallConditions,
): Promise<{ index: number; replies: readonly RegisterReply[] }> {
  const { group } = run
  const options = optionsOf(limits)
  const [first] = changes as [RegisterChange]
  if (kind === 'batch') return group.executeMany(changes, options)
  if (kind === 'feed') return { index: await group.feed(first, options), replies: [] }
  const { index, reply } = await group.execute(first, options)
  return { index, replies: [reply] }
}

export interface RegisterReadOptions {
  readonly draw: Draw
  readonly isStrong: boolean
  readonly key: number
  /** The timeout, abort signal and other conditions of the call. Default: chosen at random. */
  readonly limits?: CallConditions
}

export async function read(
  sim: GroupsSim,
  run: RegisterRun,
  { draw, isStrong, key, limits = drawLimits(sim, draw) }: RegisterReadOptions,
): Promise<void> {
  const what = `${isStrong ? 'strong' : 'weak'} query of ${key}`
  const calledAt = sim.moment()
  const query = run.group.query(key, { ...optionsOf(limits), consistency: isStrong ? 'strong' : 'weak' })
  // A member refuses weak queries at once while its machine on disk is empty, or is opening. In the latter case it knows no lineage.
  const isEmpty = run.isOnDisk && !run.isClient && (run.applied.index === 0 || run.group.lineage === undefined)
  // It also opens again after it has run a migration that has failed in the group, and forgets its leader first.
  const mayReload = !run.isClient && sim.badDays?.migrations !== undefined && run.group.leader === undefined
  // While it rebuilds its state, only a leader lets them wait.
  const hasGoneBack = !run.isClient && !run.group.isLeader && run.group.position.value.index < run.highestPosition
  const mayRefuse = (!isStrong && (isEmpty || mayReload || hasGoneBack)) || run.mayLackState
  const began = sim.now
  // A client does not repeat a query whose replica has gone silent and then away.
  const mayEndEarly = (): boolean => {
    const dead = sim.machines.flatMap(({ proc }) => (proc?.state === 'crashed' ? proc.peerId : []))
    return run.isClient && sim.lostReplicas.hasLost(run.proc.endpoint, began, dead)
  }
  const work = (mayRefuse ? query : checkIsolation(sim, run, query, what, { ...limits, mayEndEarly })).then(
    ({ result: seen, index }) => {
      const member = run.isClient ? `client of ${seen.lineage}` : run.memberId
      const reading = { run, key, isStrong, calledAt, endedAt: sim.moment(), index, seen, lineage: seen.lineage, member }
      sim.readings.push(reading)
      sim.notify((probe) => probe.onRead?.(reading))
      if (isStrong) sim.notify((probe) => probe.onStrongRead?.(reading))
    },
    (error: unknown) => {
      if (!run.mayLackState || !isOfDamage(error)) outcomeOfFailedCall(sim, run, limits, error)
    },
  )
  await checkSettles(sim, run, work, what, limits.timeout)
}

/** Whether a query has failed with the machine's own error for a damaged file. A client gets that as the cause. */
function isOfDamage(error: unknown): boolean {
  return error instanceof Error && (Reflect.get(error, 'code') === 'EBADMSG' || isOfDamage(error.cause))
}
