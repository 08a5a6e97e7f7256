import { type Clock, type GroupId, MosaikError, type NetworkId, type Prng, seededPrng } from '@mosaik/core'
import { Applier } from '../../src/driver/apply/applier.ts'
import type { CallMethod, CallOutcome } from '../../src/driver/calls/call.ts'
import { PendingProposals } from '../../src/driver/calls/pending-proposals.ts'
import { GuardedMachine } from '../../src/driver/machine/guarded-machine.ts'
import { GuardedMemory } from '../../src/driver/snapshot/guarded-memory.ts'
import type { Effect } from '../../src/logic/effects.ts'
import { lastIndexOf } from '../../src/logic/entry.ts'
import type { Proposal } from '../../src/logic/messages.ts'
import type { SnapshotMeta } from '../../src/logic/snapshot/snapshot-meta.ts'
import type { SnapshotItem } from '../../src/types.ts'
import { Journal } from '../group/world.ts'
import { AnnexReceiver, annexSections } from '../../src/wire/annex.ts'
import { Cluster, LINEAGE, type Node, type NodeOptions } from '../logic/cluster.ts'
import { stubContext } from './context.ts'

const TRY_MS = 300
const EXECUTE: CallMethod<CallOutcome> = {
  kind: 'execute',
  resultOf: (outcome) => outcome,
  failureOf: (error) => Promise.reject(error as Error),
}

/** One command and its outcome: the line count in its reply, or the code of its error. */
export interface Called {
  readonly line: string
  fate: number | string | undefined
}

/** The driver components on top of one node's core: its pending calls, client sessions and state machine. */
class Caller {
  readonly journal = new Journal()
  readonly view = { lineage: 'first', role: { value: 'follower' } }
  readonly calls: PendingProposals
  readonly applier: Applier
  readonly #machine = new GuardedMachine(this.journal)
  readonly memory: GuardedMemory = new GuardedMemory(this.#machine)

  constructor(cluster: Callers, node: Node) {
    const clock = { monotonic: () => cluster.now } as Clock
    const parts = {
      incarnation: { runner: { propose: (proposals: readonly Proposal[]) => cluster.step(node, { type: 'propose', proposals }) } },
      get state() {
        return node.core.state
      },
      newId: () => node.name,
      view: this.view,
      isHandingOver: false,
      gate: { level: Infinity },
      missing: () => 'a leader',
    }
    this.calls = new PendingProposals(
      stubContext(
        { clock, machine: this.#machine, afterCalls: () => {}, settings: { forwardTimeout: TRY_MS, inFlightUntil: 'appended' } },
        parts,
      ),
    )
    const listener = {
      opened: (session: string) => this.calls.opened(session),
      applied: (...given: Parameters<PendingProposals['applied']>) => this.calls.applied(...given),
      expired: (session: string) => this.calls.expired(session),
      restored: (evictedUpTo: number) => this.calls.restored(evictedUpTo),
    }
    this.applier = new Applier({ machine: this.#machine, groupId: LINEAGE as GroupId, networkId: LINEAGE as NetworkId }, listener)
  }

  execute(line: string, timeout: number): Called {
    return this.burst([line], timeout)[0] as Called
  }

  /** Makes one call for each line, all in one event-loop iteration. */
  burst(lines: readonly string[], timeout: number): Called[] {
    const called = lines.map((line) => this.call(line, timeout))
    this.calls.flush()
    return called
  }

  /** Makes a call, which waits for the next `burst`. */
  call(line: string, timeout: number): Called {
    const called: Called = { line, fate: undefined }
    this.calls.call(EXECUTE, [line], this.#machine.encodeCommands([line]), { timeout }).then(
      ({ replies }) => (called.fate = this.#machine.openReply(replies[0]) as number),
      (error: { code: string }) => (called.fate = error.code),
    )
    return called
  }
}

/**
 * A cluster of cores with the components that determine the outcome of commands. The test delivers messages by hand.
 */
export class Callers extends Cluster {
  now = 0
  /** The annex of each snapshot. Without this map, snapshots say as little about evictions as those of 0.5. */
  annexes = new Map()
  readonly #callers = new Map<Node, Caller>()
  /** The state at each snapshot, from which nodes install it. */
  readonly #states = new Map<string, readonly (readonly SnapshotItem[])[]>()

  of(node: Node): Caller {
    let caller = this.#callers.get(node)
    if (caller === undefined) this.#callers.set(node, (caller = new Caller(this, node)))
    return caller
  }

  override run(node: Node, effect: Effect): void {
    const { calls, applier } = this.of(node)
    if (effect.type === 'apply') {
      for (const span of effect.entries) applier.apply(span)
      return this.step(node, { type: 'applied', index: lastIndexOf(effect.entries.at(-1)!) })
    }
    if (effect.type === 'take-snapshot') {
      const { index, hash } = effect.snapshot
      const annex = new AnnexReceiver()
      for (const [section, source] of annexSections(applier.annex()).entries()) annex.add(section, [...source.items()])
      this.annexes?.set(index, annex.annex())
      this.#states.set(
        `${index} ${hash}`,
        applier.view(this.of(node).memory.view()).map((source) => [...source.items()]),
      )
    }
    super.run(node, effect)
    if (effect.type === 'accepted') calls.accepted(effect.id, effect.index)
    else if (effect.type === 'refused') calls.markRetry()
    else if (effect.type === 'leader') {
      // As in the runner, discard queued proposals: the new leader receives all pending calls again, in order.
      node.inbox.splice(0, node.inbox.length, ...node.inbox.filter(({ type }) => type !== 'propose'))
      calls.leaderChanged(effect.leader !== undefined)
    } else if (effect.type === 'departed') {
      // The node's bonds stay up, so the messages that it has sent still arrive.
      calls.fail(new MosaikError('ERR_CLOSED', 'it has left'))
      node.isUp = false
    }
  }

  override install(node: Node, snapshot: SnapshotMeta): void {
    const state = this.#states.get(`${snapshot.index} ${snapshot.hash}`)
    if (state !== undefined) {
      const receiver = this.of(node).applier.receiver(snapshot.index, this.annexes?.get(snapshot.index), this.of(node).memory.receiver())
      for (const [section, items] of state.entries()) receiver.add(section, items)
      receiver.commit()
    }
    super.install(node, snapshot)
  }

  /** Advances the time of all nodes by 50 ms. */
  pass50(): void {
    this.now += 50
    for (const node of this.live) {
      this.pass(node, 50)
      this.of(node).calls.tick()
    }
  }

  /** Opens `count` unrelated client sessions, so that the group forgets older ones. */
  flood(node: Node, name: string, count: number): void {
    const proposals = Array.from({ length: count }, (_, i) => ({ id: 0, data: { kind: 'session-open' as const, session: `${name}.${i}` } }))
    this.step(node, { type: 'propose', proposals })
  }
}

export interface Group {
  readonly cluster: Callers
  readonly prng: Prng
}

export function groupOf(seed: string, names: readonly string[], options: NodeOptions): Group {
  const cluster = new Callers(seed)
  cluster.found(names, { timing: { bootstrapDelay: Infinity }, ...options })
  return { cluster, prng: seededPrng(seed) }
}
