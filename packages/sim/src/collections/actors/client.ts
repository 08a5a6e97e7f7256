import type { Committed, Version } from '@mosaik/collections'
import { MosaikError } from '@mosaik/core'
import { type CallConditions, optionsOf, UNENCODABLE } from '../../calls.ts'
import type { Draw } from '../../draw.ts'
import type { BurstCalls } from '../../groups/actors/bursts.ts'
import { checkIsolation, drawLimits, outcomeOfError, outcomeOfFailedCall, checkSettles } from '../../groups/actors/calling.ts'
import { elapse } from '../../groups/world/members-sim.ts'
import type { CollectionWrite } from '../kinds/kind.ts'
import { type CollectionCall, type CollectionRun, type CollectionsSim, readChanges } from '../world/collections-sim.ts'
import { jsonOf } from '../world/text.ts'
import type { NumberedWrite } from '../world/watched.ts'

const REACH_MS = 1_500

type Method = (...args: readonly unknown[]) => Promise<Committed<unknown>>

export async function callCollection(sim: CollectionsSim, client: number, run: CollectionRun, draw: Draw): Promise<void> {
  const what = draw.float(0, 1)
  if (what < 0.04) return readChanges(sim, run)
  if (what < 0.2 || !run.mayWrite) return sim.notify((probe) => probe.onRead?.(run.read()))
  const call = await write(sim, { client, run, write: drawWrite(sim, run, draw), limits: drawLimits(sim, draw) })
  const others = sim.running.flatMap((proc) => sim.runsIn(proc)).filter((other) => other.plan === run.plan)
  const version = call && versionOf(call)
  if (version !== undefined && others.length > 0 && draw.chance(0.3)) await reach(sim, draw.pick(others), version)
}

export function collectionBurstCalls(sim: CollectionsSim): BurstCalls<CollectionRun> {
  return {
    write: (client, run, draw, limits) => {
      const drawn = limits.flaw === 'unencodable' ? unencodableWrite(run) : drawWrite(sim, run, draw)
      return write(sim, { client, run, write: drawn, limits })
    },
    readStrongly: (run, _draw, limits) => readStrongly(sim, run, limits),
  }
}

function unencodableWrite({ plan: { kind, keys } }: CollectionRun): CollectionWrite {
  const [key] = keys
  if (kind === 'cell' || kind === 'once') return { method: 'write', args: [UNENCODABLE] }
  return { method: 'insert', args: [...{ map: [key], vec: [0], set: [], queue: [0, key] }[kind], UNENCODABLE] }
}

/** Makes the strong (linearizable) query that a replica uses to confirm that it is up to date. */
async function readStrongly(sim: CollectionsSim, run: CollectionRun, limits: CallConditions): Promise<void> {
  const calledAt = sim.moment()
  const work = checkIsolation(sim, run, run.group.query(null, optionsOf(limits)), 'a strong query', limits).then(
    ({ index }) => sim.notify((probe) => probe.onStrongRead?.({ run, calledAt, index, lineage: run.group.lineage })),
    (error: unknown) => void outcomeOfFailedCall(sim, run, limits, error),
  )
  await checkSettles(sim, run, work, 'a strong query', limits.timeout)
}

/**
 * Returns the version (lineage and log index) that a successful write call returned. Returns undefined if the call has
 * not succeeded.
 */
export function versionOf({ lineage, index }: CollectionCall): Version | undefined {
  return lineage && { lineage, index }
}

export function drawWrite(sim: CollectionsSim, { kind, plan, handle }: CollectionRun, draw: Draw): CollectionWrite {
  return kind.write({ draw, plan, handle, value: () => ({ by: sim.moment() }) })
}

export interface Writing {
  readonly client: number
  readonly run: CollectionRun
  readonly write: CollectionWrite
  readonly limits: CallConditions
}

/** Performs a write and returns its record. Returns undefined for an empty batch, which writes nothing. */
export async function write(
  sim: CollectionsSim,
  { client, run, write: { method, args }, limits }: Writing,
): Promise<CollectionCall | undefined> {
  const id = sim.moment()
  const call: CollectionCall = {
    run, client, change: { id, method, args }, kind: 'execute', offset: 0, calledAt: id, endedAt: Number.POSITIVE_INFINITY, state: 'pending', index: 0,
    lineage: undefined, padding: limits.padding ?? 0, reply: undefined,
  } // prettier-ignore
  const isWrite = !(args.length === 1 && Array.isArray(args[0]) && args[0].length === 0)
  if (isWrite) sim.record(call)
  sim.calling = isWrite ? id : 0
  const sent = checkIsolation(sim, run, send(run, call.change, limits), `${method} ${id}`, limits)
  sim.calling = 0
  const work = sent.then(
    ({ version, result }) => {
      Object.assign(call, { state: 'done', ...version, reply: jsonOf({ result }), endedAt: sim.moment() })
      if (isWrite) sim.notify((probe) => probe.onWritten?.(call, run.read()))
    },
    (error: unknown) => void (call.state = outcomeOfFailedCall(sim, run, limits, error)),
  )
  const told = work.then(() => (isWrite ? sim.notify((probe) => probe.onCalled?.(call)) : undefined))
  await checkSettles(sim, run, told, `${method} ${id}`, limits.timeout)
  return isWrite ? call : undefined
}

/** Calls the writer's method. The command is encoded synchronously, during this call. */
function send({ handle }: CollectionRun, { method, args }: NumberedWrite, limits: CallConditions): Promise<Committed<unknown>> {
  const writer = handle as unknown as Record<string, Method>
  return (writer[method] as Method).call(writer, ...args, optionsOf(limits))
}

/**
 * Makes a member wait until its replica has reached `version`, using `when.reaches`. The version comes from another
 * member's write.
 */
async function reach(sim: CollectionsSim, run: CollectionRun, version: Version): Promise<void> {
  const giveUp = new AbortController()
  void elapse(sim, REACH_MS).then(() => giveUp.abort(new Error('the simulated client gave up waiting for the version')))
  const told = (isThere: boolean): void => sim.notify((probe) => probe.onReached?.(version, isThere, run.read()))
  const work = run.handle.when.reaches(version, giveUp).then(
    () => told(true),
    (error: unknown) => {
      if (MosaikError.is(error, 'ERR_SUPERSEDED')) told(false)
      else outcomeOfError(sim, run, giveUp.signal, error)
    },
  )
  await checkSettles(sim, run, work, `the wait for ${version.index}`, REACH_MS)
}
