import {
  type Clock,
  type Counter,
  type Gauge,
  type GroupId,
  type Histogram,
  type Labels,
  type Metrics,
  metricsScope,
  type MetricsScope,
  MosaikError,
  type NetworkId,
  type PeerId,
  shortId,
} from '@mosaik/core'
import type { GroupLabel, TrafficCounter } from '../../bond/types.ts'
import type { Role } from '../../logic/effects.ts'
import type { State } from '../../logic/state.ts'
import type { Index } from '../../logic/types.ts'
import { lagOf, membersOf } from './members.ts'

const PREFIX = 'mosaik.groups'
const ROLES: readonly Role[] = ['follower', 'pre-candidate', 'candidate', 'leader']
const MS_PER_SECOND = 1_000

/** What an exchange has done so far. */
export interface SnapshotCounts {
  taken: number
  installed: number
  chunksServed: number
  bytesServed: number
  bytesFetched: number
  /** Parts that did not verify. */
  partsRefused: number
}

/** As it is at the moment. */
export interface MetricsSample {
  readonly state: Readonly<State>
  readonly sessions: number
  /** Nodes of the group that this leader cannot reach. */
  readonly apart: number
  readonly calls: number
  readonly reads: number
  readonly snapshots: Readonly<SnapshotCounts>
}

const GAUGES = [
  'raft.role', 'raft.online', 'raft.term', 'raft.committed', 'raft.applied', 'raft.lag', 'raft.log.entries', 'raft.log.bytes',
  'raft.sessions', 'raft.committee.voters', 'raft.committee.non_voters', 'raft.committee.observers', 'raft.committee.size',
  'raft.apart',   'calls.waiting', 'queries.waiting',
] as const // prettier-ignore
type GaugeName = (typeof GAUGES)[number]

/** What one group of this node counts; the names are those in docs/reference/metrics.md. */
export class GroupMetrics implements TrafficCounter {
  /** From a write of the leader's to its commit. */
  readonly commits: LatencySampler
  /** From handing proposals to the leader to its answer. */
  readonly forwards: LatencySampler
  /** From a strong query to its result. */
  readonly reads: LatencySampler
  readonly #metrics: MetricsScope
  readonly #clock: Clock
  readonly #labels: Labels
  readonly #gauges: ReadonlyMap<GaugeName, Gauge>
  readonly #applied: Histogram
  readonly #messagesSent: Counter
  readonly #bytesSent: Counter
  readonly #messagesReceived: Counter
  readonly #bytesReceived: Counter
  readonly #counters = new Map<string, Counter>()
  /** What has been told of counts that are kept elsewhere. */
  readonly #reported = new Map<string, number>()
  #leader: PeerId | undefined
  #state: Readonly<State> | undefined
  #cancel: (() => void) | undefined

  constructor(given: Metrics, clock: Clock, network: NetworkId, group: GroupId, label: GroupLabel) {
    const metrics = metricsScope(given)
    this.#metrics = metrics
    this.#clock = clock
    this.#labels = { network: shortId(network), group: shortId(group) }
    metrics.gauge(`${PREFIX}.info`, { ...this.#labels, name: label.name ?? shortId(group), kind: label.kind }).set(1)
    this.#gauges = new Map(GAUGES.map((name) => [name, metrics.gauge(`${PREFIX}.${name}`, this.#labels)]))
    const sampler = (name: string): LatencySampler => new LatencySampler(clock, metrics.histogram(`${PREFIX}.${name}`, this.#labels))
    this.commits = sampler('raft.commit.seconds')
    this.forwards = sampler('raft.forward.seconds')
    this.reads = sampler('raft.read.seconds')
    this.#applied = metrics.histogram(`${PREFIX}.raft.apply.seconds`, this.#labels)
    this.#messagesSent = metrics.counter(`${PREFIX}.bonds.messages.sent`, this.#labels)
    this.#bytesSent = metrics.counter(`${PREFIX}.bonds.bytes.sent`, this.#labels)
    this.#messagesReceived = metrics.counter(`${PREFIX}.bonds.messages.received`, this.#labels)
    this.#bytesReceived = metrics.counter(`${PREFIX}.bonds.bytes.received`, this.#labels)
  }

  sent(bytes: number): void {
    this.#messagesSent.add()
    this.#bytesSent.add(bytes)
  }

  received(bytes: number): void {
    this.#messagesReceived.add()
    this.#bytesReceived.add(bytes)
  }

  /** The machine has applied a batch of entries. */
  appliedSince(began: number): void {
    this.#applied.observe((this.#clock.monotonic() - began) / MS_PER_SECOND)
  }

  role(role: Role): void {
    if (role === 'candidate') this.count('raft.elections')
    if (role !== 'leader') this.commits.forget()
  }

  /** Who leads, or that nobody is known to. */
  leaderChanged(leader: PeerId | undefined): void {
    this.forwards.forget()
    if (leader !== undefined && leader !== this.#leader) this.count('raft.leader.changes')
    this.#leader = leader ?? this.#leader
  }

  /** A call was refused, or has come to nothing. */
  failed(call: 'command' | 'query', error: unknown): void {
    const code = MosaikError.is(error) ? error.code : 'aborted'
    this.#metrics.counter(`${PREFIX}.calls.failed`, { ...this.#labels, call, code }).add()
  }

  /** Something rare has happened. */
  count(name: string, n = 1): void {
    if (n === 0) return
    let counter = this.#counters.get(name)
    if (counter === undefined) {
      counter = this.#metrics.counter(`${PREFIX}.${name}`, this.#labels)
      this.#counters.set(name, counter)
    }
    counter.add(n)
  }

  /** Updates the gauges. Metrics that say when they are read are updated only then, however often this is called in between. */
  watch(sample: () => MetricsSample | undefined): void {
    const look = (): void => {
      this.#cancel = undefined
      const found = sample()
      if (found !== undefined) this.#take(found)
    }
    if (this.#cancel !== undefined) return
    look()
    this.#cancel = this.#metrics.beforeText?.(look)
  }

  /** Nothing is there any more. */
  close(): void {
    this.#cancel?.()
    for (const gauge of this.#gauges.values()) gauge.set(0)
    this.#metrics.close()
  }

  #take({ state, sessions, apart, calls, reads, snapshots }: MetricsSample): void {
    const { log } = state
    const members = membersOf(state)
    const voters = members.filter(({ standing }) => standing === 'voter').length
    const observers = members.filter(({ standing }) => standing === 'observer').length
    const values: Record<GaugeName, number> = {
      'raft.role': ROLES.indexOf(state.role),
      'raft.online': state.leader === undefined ? 0 : 1,
      'raft.term': state.term,
      'raft.committed': state.commit,
      'raft.applied': state.applied,
      'raft.lag': largestLag(state),
      'raft.log.entries': log.lastIndex - log.base.index,
      'raft.log.bytes': log.bytesBetween(log.base.index, log.lastIndex),
      'raft.sessions': sessions,
      'raft.committee.voters': voters,
      'raft.committee.non_voters': members.length - voters,
      'raft.committee.observers': observers,
      'raft.committee.size': members.length,
      'raft.apart': apart,
      'calls.waiting': calls,
      'queries.waiting': reads,
    }
    for (const [name, gauge] of this.#gauges) gauge.set(values[name])
    // Each life of the member counts its own.
    if (state !== this.#state) {
      this.#addDelta('raft.ignored', this.#state?.ignored ?? 0)
      this.#reported.delete('raft.ignored')
    }
    this.#state = state
    this.#addDelta('raft.ignored', state.ignored)
    this.#addDelta('snapshots.taken', snapshots.taken)
    this.#addDelta('snapshots.installed', snapshots.installed)
    this.#addDelta('snapshots.bytes.served', snapshots.bytesServed)
    this.#addDelta('snapshots.bytes.fetched', snapshots.bytesFetched)
    this.#addDelta('snapshots.parts.refused', snapshots.partsRefused)
  }

  #addDelta(name: string, total: number): void {
    this.count(name, total - (this.#reported.get(name) ?? 0))
    this.#reported.set(name, total)
  }
}

/** Entries that the member which is farthest behind lacks, as the leader knows it; 0 elsewhere. */
function largestLag(state: Readonly<State>): Index {
  let largest = 0
  for (const peer of state.peers.values()) largest = Math.max(largest, lagOf(state, peer) ?? 0)
  return largest
}

const CAPACITY = 64

/**
 * Measures how long it takes to get from one moment to another, for things that are numbered in order. A sample: of those that
 * are under way at most 64 are measured, so that it costs next to nothing however many there are.
 */
export class LatencySampler {
  readonly #clock: Clock
  readonly #seconds: Histogram
  readonly #numbers = new Float64Array(CAPACITY)
  readonly #since = new Float64Array(CAPACITY)
  #start = 0
  #count = 0

  constructor(clock: Clock, seconds: Histogram) {
    this.#clock = clock
    this.#seconds = seconds
  }

  /** It begins now. What begins again is not measured. */
  begin(number: number): void {
    if (this.#count === CAPACITY) return
    if (this.#count > 0 && number <= (this.#numbers[(this.#start + this.#count - 1) % CAPACITY] as number)) return
    const at = (this.#start + this.#count++) % CAPACITY
    this.#numbers[at] = number
    this.#since[at] = this.#clock.monotonic()
  }

  /** Everything up to this number has got there. */
  reached(number: number): void {
    if (this.#count === 0 || (this.#numbers[this.#start] as number) > number) return
    const now = this.#clock.monotonic()
    while (this.#count > 0 && (this.#numbers[this.#start] as number) <= number) {
      this.#seconds.observe((now - (this.#since[this.#start] as number)) / MS_PER_SECOND)
      this.#drop()
    }
  }

  /** This one has got there; those before it that have not are not waited for. */
  completed(number: number): void {
    while (this.#count > 0 && (this.#numbers[this.#start] as number) < number) this.#drop()
    if (this.#count > 0 && this.#numbers[this.#start] === number) this.reached(number)
  }

  /** What is under way does not get there. */
  forget(): void {
    this.#count = 0
  }

  #drop(): void {
    this.#start = (this.#start + 1) % CAPACITY
    this.#count--
  }
}
