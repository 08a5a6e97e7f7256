import type { Collection, Committed, Database, MapReader, Version } from '@mosaik/collections'
import { MosaikError } from '@mosaik/core'
import { type CallConditions, optionsOf, UNENCODABLE } from '../../calls.ts'
import type { Draw } from '../../draw.ts'
import type { BurstCalls } from '../../groups/actors/bursts.ts'
import { checkIsolation, drawLimits, outcomeOfError, outcomeOfFailedCall, checkSettles } from '../../groups/actors/calling.ts'
import { elapse } from '../../groups/world/members-sim.ts'
import { shownAt } from '../invariants/states.ts'
import type { CollectionWrite } from '../kinds/kind.ts'
import { type CollectionCall, type CollectionRun, type CollectionsSim, readChanges } from '../world/collections-sim.ts'
import { jsonOf } from '../world/text.ts'

const REACH_MS = 1_500
/** Stands for a handle that cannot be read when a write is drawn. */
const UNREAD = { get: () => undefined, length: 0 } as unknown as Collection<unknown>

type Method = (...args: readonly unknown[]) => Promise<Committed<unknown>>

export async function callCollection(sim: CollectionsSim, client: number, run: CollectionRun, draw: Draw): Promise<void> {
  const what = draw.float(0, 1)
  if (what < 0.04) return readChanges(sim, run)
  if (what < 0.2 || !run.mayWrite) return run.canRead ? sim.notify((probe) => probe.onRead?.(run.read())) : undefined
  if (what < 0.4 && sim.hasClients) return useSpare(sim, run, draw)
  if (what < 0.5 && run.isClient) return readStrongly(sim, run, drawLimits(sim, draw))
  const call = await write(sim, { client, run, write: drawWrite(sim, run, draw), limits: drawLimits(sim, draw) })
  const others = sim.running.flatMap((proc) => sim.runsIn(proc)).filter((other) => other.plan === run.plan)
  const version = call && versionOf(call)
  if (version !== undefined && others.length > 0 && draw.chance(0.3)) await reach(sim, draw.pick(others), version)
}

/** Writes to the spare collection, or drops it. */
async function useSpare(sim: CollectionsSim, run: CollectionRun, draw: Draw): Promise<void> {
  const [database, limits] = [run.database as Database, drawLimits(sim, draw)]
  const work = async (): Promise<unknown> => {
    if (draw.chance(0.3)) return await database.drop(run.spare, optionsOf(limits)).then(() => sim.count('spare collections dropped'))
    await using handle = database.writer(run.spare, { copy: run.canRead || run.plan.kind !== 'map' } as object)
    return await send(handle, drawWrite(sim, run, draw), limits)
  }
  const ended = work().catch((error: unknown) => outcomeOfFailedCall(sim, run, limits, error))
  await checkSettles(sim, run, ended, 'a call on the spare collection', limits.timeout)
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
  const query = run.isClient ? fetchOnClient(sim, run, optionsOf(limits)) : run.group.query(null, optionsOf(limits))
  const work = checkIsolation(sim, run, query, 'a strong query', limits).then(
    ({ index }) => sim.notify((probe) => probe.onStrongRead?.({ run, calledAt, index, lineage: run.group.lineage })),
    (error: unknown) => void outcomeOfFailedCall(sim, run, limits, error),
  )
  await checkSettles(sim, run, work, 'a strong query', limits.timeout)
}

/**
 * Resolves with the index that a strong read has seen. Of a Map, a client fetches all entries, which must be the state at an index
 * that the client has passed during the call.
 */
async function fetchOnClient(sim: CollectionsSim, run: CollectionRun, options: { timeout: number }): Promise<{ index: number }> {
  const database = run.database as Database
  const from = database.version
  if (run.plan.kind !== 'map') return await run.handle.when.current(options).then(() => database.version)
  const entries = await (run.handle as MapReader<unknown, unknown>).fetchRange({ limit: run.plan.keys.length, ...options })
  const [fetched, { lineage, index: upTo }] = [jsonOf([entries.length, entries]), database.version]
  const lowest = from.lineage === lineage ? from.index : 0
  for (let index = upTo; index >= lowest; index--) if (shownAt(run, { lineage, index }) === fetched) return { index }
  const what = `${run.name} has fetched ${fetched}, which was not the state at any index from ${lowest} to ${upTo}`
  sim.fail('fetches-are-current', 'a fetch is a strong read of one version (MapReader.fetchRange)', what)
  return { index: upTo }
}

/**
 * Returns the version (lineage and log index) that a successful write call returned. Returns undefined if the call has
 * not succeeded.
 */
export function versionOf({ lineage, index }: CollectionCall): Version | undefined {
  return lineage && { lineage, index }
}

export function drawWrite(sim: CollectionsSim, { kind, plan, handle, canRead }: CollectionRun, draw: Draw): CollectionWrite {
  return kind.write({ draw, plan, handle: canRead ? handle : UNREAD, value: () => ({ by: sim.moment() }) })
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
  const sent = checkIsolation(sim, run, send(run.handle, call.change, limits), `${method} ${id}`, limits)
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
function send(handle: Collection<unknown>, { method, args }: CollectionWrite, limits: CallConditions): Promise<Committed<unknown>> {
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
