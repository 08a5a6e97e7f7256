import { MosaikError, shortId } from '@mosaik/core'
import type { Clock, Counter, Gauge, GroupId, Histogram, Labels, Metrics, MetricsScope, NetworkId, PeerId } from '@mosaik/core'
import { metricsScope } from '@mosaik/core/internal'
import type { GroupLabel, TrafficCounter } from '../../bond/types.ts'
import type { Role } from '../../logic/effects.ts'
import { conflictOf } from '../../logic/lineage/conflict-report.ts'
import type { State } from '../../logic/state.ts'
import type { Index } from '../../logic/types.ts'
import type { GroupDescription } from '../../types.ts'
import { lagOf, membersOf } from './members.ts'

const PREFIX = 'mosaik.groups'
const ROLES: readonly Role[] = ['follower', 'pre-candidate', 'candidate', 'leader']
const MS_PER_SECOND = 1_000

/** Running totals of a member's snapshot activity. */
export interface SnapshotCounts {
  taken: number
  installed: number
  chunksServed: number
  bytesServed: number
  bytesFetched: number
  /** Number of snapshot parts, such as chunks, that this member has fetched and that failed verification. */
  partsRefused: number
}

/** The current values from which a group's gauges are set. */
export interface MetricsSample {
  readonly state: Readonly<State>
  readonly sessions: number
  readonly rulesVersion: number
  /** Number of the group's nodes that this leader cannot reach. */
  readonly apart: number
  readonly calls: number
  readonly reads: number
  readonly snapshots: Readonly<SnapshotCounts>
}

const GAUGES = [
  'raft.role', 'raft.online', 'raft.term', 'raft.committed', 'raft.applied', 'raft.lag', 'raft.log.entries', 'raft.log.bytes',
  'raft.sessions', 'raft.committee.voters', 'raft.committee.non_voters', 'raft.committee.observers', 'raft.committee.size',
  'raft.apart', 'raft.conflicts', 'calls.waiting', 'queries.waiting', 'disk.shortage', 'rules.version', 'rules.supported',
] as const // prettier-ignore
const DISK_GAUGES = ['state.bytes', 'transfer.received.bytes', 'transfer.size.bytes', 'state.disputed']
type GaugeName = (typeof GAUGES)[number]

/** The metrics of one group on this node. They are listed in docs/reference/metrics.md. */
export class GroupMetrics implements TrafficCounter {
  /** Latency from the leader's append of an entry to its commit. */
  readonly commits: LatencySampler
  /** Time from when this member forwards proposals to the leader until the leader responds. */
  readonly forwards: LatencySampler
  /** Latency from a strong query to its result. */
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
  /**
   * The last reported total for each metric name. Other components keep running totals, but a metrics counter takes
   * increments. So an update adds only the difference between the new total and the one stored here.
   */
  readonly #reported = new Map<string, number>()
  #skipping: Gauge | undefined
  #onDisk: readonly Gauge[] | undefined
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

  /** Records the duration of applying a batch of entries that started at monotonic time `began`. */
  appliedSince(began: number): void {
    this.#applied.observe((this.#clock.monotonic() - began) / MS_PER_SECOND)
  }

  role(role: Role): void {
    if (role === 'candidate') this.count('raft.elections')
    if (role !== 'leader') this.commits.forget()
  }

  /** Records a new leader, or that no leader is known. */
  leaderChanged(leader: PeerId | undefined): void {
    this.forwards.forget()
    if (leader === undefined) this.#gauges.get('raft.online')?.set(0)
    if (leader !== undefined && leader !== this.#leader) this.count('raft.leader.changes')
    this.#leader = leader ?? this.#leader
  }

  skipsSnapshots(isSkipping: boolean): void {
    this.#skipping ??= this.#metrics.gauge(`${PREFIX}.snapshots.skipping`, this.#labels)
    this.#skipping.set(Number(isSkipping))
  }

  /** Records that this member has supplied a whole backup. */
  backedUp(): void {
    this.#metrics.gauge(`${PREFIX}.backup.timestamp.seconds`, this.#labels).set(this.#clock.now() / MS_PER_SECOND)
  }

  /** Sets the gauges that only a machine on disk has. */
  onDisk({ stateBytes, transfer }: Pick<GroupDescription, 'stateBytes' | 'transfer'>, isDisputed: boolean): void {
    this.#onDisk ??= DISK_GAUGES.map((name) => this.#metrics.gauge(`${PREFIX}.${name}`, this.#labels))
    const values = [stateBytes, transfer?.received, transfer?.total, Number(isDisputed)]
    for (const [i, gauge] of this.#onDisk.entries()) gauge.set(values[i] ?? 0)
  }

  /** Counts a call that was refused or has failed. */
  failed(call: 'command' | 'query', error: unknown): void {
    const code = MosaikError.is(error) ? error.code : 'aborted'
    this.#metrics.counter(`${PREFIX}.calls.failed`, { ...this.#labels, call, code }).add()
  }

  /** Adds to a counter, which is created on first use. */
  count(name: string, n = 1): void {
    if (n === 0) return
    const counter = this.#counters.getOrInsertComputed(name, () => this.#metrics.counter(`${PREFIX}.${name}`, this.#labels))
    counter.add(n)
  }

  /**
   * Updates the gauges with the values that `sample` returns.
   *
   * If the metrics registry supports `beforeText` (a hook that runs just before the registry is read), most calls cost
   * nothing:
   * 1. The first call updates the gauges, and asks the hook to update them again.
   * 2. Further calls do nothing, because the hook will supply fresh values to the next reader.
   * 3. Once the hook has run, the next call starts again at step 1.
   *
   * Without the hook, every call updates the gauges.
   */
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

  /** Sets all gauges to 0 and closes the group's metrics. */
  close(): void {
    this.#cancel?.()
    for (const gauge of this.#gauges.values()) gauge.set(0)
    this.#skipping?.set(0)
    this.#onDisk?.forEach((gauge) => gauge.set(0))
    this.#metrics.close()
  }

  #take({ state, sessions, rulesVersion, apart, calls, reads, snapshots }: MetricsSample): void {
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
      'raft.conflicts': conflictOf(state)?.others.length ?? 0,
      'calls.waiting': calls,
      'queries.waiting': reads,
      'disk.shortage': state.diskUse,
      'rules.version': rulesVersion,
      'rules.supported': state.options.rulesVersion ?? 0,
    }
    for (const [name, gauge] of this.#gauges) gauge.set(values[name])
    // When the member starts over with a new Raft core (a new incarnation), its count of ignored messages restarts at
    // 0. So report the old core's final count first.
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

/** Returns how many entries the slowest member lacks. Returns 0 on members that do not lead. */
function largestLag(state: Readonly<State>): Index {
  let largest = 0
  for (const peer of state.peers.values()) largest = Math.max(largest, lagOf(state, peer) ?? 0)
  return largest
}

const CAPACITY = 64

/**
 * Measures the latency of operations that are numbered in ascending order. It tracks at most 64 operations at a time
 * and ignores the rest, so its cost does not grow with the load.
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

  /**
   * Starts to measure the latency of the operation with this number.
   *
   * New operations have ascending numbers. So if `number` is not above the highest number that is being measured, the
   * operation is a retry, and the call is ignored.
   */
  begin(number: number): void {
    if (this.#count === CAPACITY) return
    if (this.#count > 0 && number <= (this.#numbers[(this.#start + this.#count - 1) % CAPACITY] as number)) return
    const at = (this.#start + this.#count++) % CAPACITY
    this.#numbers[at] = number
    this.#since[at] = this.#clock.monotonic()
  }

  /** Records that all operations up to this number have completed. */
  reached(number: number): void {
    if (this.#count === 0 || (this.#numbers[this.#start] as number) > number) return
    const now = this.#clock.monotonic()
    while (this.#count > 0 && (this.#numbers[this.#start] as number) <= number) {
      this.#seconds.observe((now - (this.#since[this.#start] as number)) / MS_PER_SECOND)
      this.#drop()
    }
  }

  /**
   * Records the latency of the operation with this number, which has just completed. Earlier operations (those with
   * lower numbers) that are still being tracked are forgotten, and their latency is not recorded.
   */
  completed(number: number): void {
    while (this.#count > 0 && (this.#numbers[this.#start] as number) < number) this.#drop()
    if (this.#count > 0 && this.#numbers[this.#start] === number) this.reached(number)
  }

  /** Stops tracking all operations in progress. */
  forget(): void {
    this.#count = 0
  }

  #drop(): void {
    this.#start = (this.#start + 1) % CAPACITY
    this.#count--
  }
}
